package calls

import (
	"fmt"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/service"
)

var admitted = fsm.CallKey{Account: "shop/web", Rule: "web"}

func totalsOf(c *Counter) map[string]int64 {
	totals := map[string]int64{}
	for t := range c.Totals() {
		totals[t.Service+" "+t.Reason] = t.Count
	}
	return totals
}

func TestTheLastHourHasTheMinutesOfAllNodes(t *testing.T) {
	s, here := withCounter(t)
	there, orders := s.counter(), s.service("shop/orders")
	here.CountMany(orders, admitted, 1000, noon.Add(-time.Hour))
	here.CountMany(orders, admitted, 1000, noon.Add(-61*time.Minute))
	here.CountMany(orders, admitted, 7, noon.Add(-59*time.Minute))
	s.flush(here)
	here.Count(orders, admitted, noon)
	there.Count(orders, admitted, noon)
	there.Count(orders, fsm.CallKey{Reason: codes.ReasonExpired}, noon.Add(-time.Minute))

	var hour service.Hour
	AddHour(&hour, there.Hour("shop/orders", noon.UnixMilli()))
	AddHour(&hour, here.Hour("shop/orders", noon.UnixMilli()))
	want := [2]service.Minutes{{Calls: [60]int64{0: 7, 59: 2}}, {Reason: codes.ReasonExpired, Calls: [60]int64{58: 1}}}
	if len(hour.Series) != 2 || [2]service.Minutes(hour.Series) != want || totalsOf(here)["shop/orders "] != 2008 {
		t.Errorf("the hour is %+v, and the totals are %v", hour, totalsOf(here))
	}
}

func TestATeamWithManyServicesUsesUpOnlyItsOwnMeters(t *testing.T) {
	s, c := withCounter(t)
	limit := int(meterLimit(s.Current()))
	var last *fsm.Record
	for i := range limit + 5 {
		last = s.service(fmt.Sprintf("shop-%d/api", i))
		c.Count(last, admitted, noon)
	}
	c.Count(s.service("bank/ledger"), admitted, noon)
	if totals := totalsOf(c); len(totals) != limit+2 || totals["shop-*/* "] != 5 || totals["bank/ledger "] != 1 {
		t.Errorf("there are %d totals, with %d further calls", len(totals), totals["shop-*/* "])
	}
	if !c.Hour(last.Name, noon.UnixMilli()).Crowded || c.Hour("shop-0/api", noon.UnixMilli()).Crowded {
		t.Error("exactly the services without a meter must say that their hour is incomplete")
	}

	s.flush(c)
	s.do(&fsm.DeleteRecord{Kind: fsm.ServiceKind, Name: "bank/ledger"})
	later := noon.Add(2 * time.Hour)
	c.SweepMeters(later)
	c.Count(last, admitted, later)
	if totals := totalsOf(c); totals[last.Name+" "] != 1 || totals["bank/ledger "] != 0 {
		t.Error("an idle service has kept the meter that a busy one needs, or a deleted one has kept its own")
	}
}

func TestANewServiceDoesNotInheritTheCallsOfADeletedOne(t *testing.T) {
	s, c := withCounter(t)
	first := s.service("shop/orders")
	c.CountMany(first, admitted, 5, noon)
	second := *first
	second.Created++
	s.do(&fsm.DeleteRecord{Kind: fsm.ServiceKind, Name: first.Name})
	s.do(&fsm.PutRecord{Record: second})
	if hour := c.Hour(first.Name, noon.UnixMilli()); len(hour.Series) != 0 {
		t.Errorf("its hour is %+v", hour)
	}
	c.Count(&second, admitted, noon)
	if totals := totalsOf(c); totals["shop/orders "] != 1 {
		t.Errorf("the totals are %v", totals)
	}
}

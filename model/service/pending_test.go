package service

import (
	"fmt"
	"strings"
	"testing"
)

func TestAWarningHasTenEntriesAndTheLatestTimeOfTheRest(t *testing.T) {
	pending := Pending{}
	for i := range int64(10) {
		pending.Add(fmt.Sprint("shop/s", i), 100+i)
	}
	if text := pending.String(); strings.Contains(text, OtherServices) || !strings.HasSuffix(text, ", shop/s9;until=109") {
		t.Errorf("ten services give %s", text)
	}
	pending.Add("shop/s0", 50)
	pending.Add("shop/t", 60)
	text := pending.String()
	if !strings.HasPrefix(text, "shop/s0;until=100, ") || !strings.HasSuffix(text, ", shop/s8;until=108, *;until=109") {
		t.Errorf("eleven services give %s", text)
	}
}

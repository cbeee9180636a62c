package purge_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/storetest"
)

// BenchmarkPurge purges expired tokens from among as many valid tokens, without the Raft log.
func BenchmarkPurge(b *testing.B) {
	for _, kind := range []string{"service", "oauth"} {
		for _, expired := range []int{10_000, 100_000} {
			b.Run(fmt.Sprint(kind, "/", expired), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					b.StopTimer()
					n := storetest.NewWorld(b).AddNode()
					n.Bootstrap()
					for i := range 2 * expired {
						name, life := fmt.Sprintf("%06d", i), time.Duration(i%2)*1000*time.Hour
						if kind == "oauth" {
							oauthToken(n, name, life)
						} else {
							n.Propose(&fsm.CreateServiceToken{Token: fsm.ServiceToken{Account: storetest.Fleet, Name: name, ID: name, Expires: n.World.Now.Add(life).UnixMilli()}})
						}
					}
					n.World.Later(8 * 24 * time.Hour)
					runtime.GC()
					b.StartTimer()
					for more := true; more; {
						more = n.PurgeStep()
					}
				}
			})
		}
	}
}

//go:build profile

package main

import (
	"bytes"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"runtime/pprof"
	"time"
)

// A program that is built with the tag profile writes CPU profiles into the directory PROFILES. Each covers two
// seconds, because `make load` kills its processes.
func init() {
	if len(os.Args) < 2 {
		return
	}
	go func() {
		for part := 0; ; part++ {
			var profile bytes.Buffer
			if err := pprof.StartCPUProfile(&profile); err != nil {
				log.Fatal(err)
			}
			time.Sleep(2 * time.Second)
			pprof.StopCPUProfile()
			name := fmt.Sprintf("%s-%d-%d.pprof", os.Args[1], os.Getpid(), part)
			if err := os.WriteFile(filepath.Join(os.Getenv("PROFILES"), name), profile.Bytes(), 0o600); err != nil {
				log.Fatal(err)
			}
		}
	}()
}

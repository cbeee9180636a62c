package main

import (
	"testing"

	"jeton/internal/testing/programtest"
)

func TestMain(m *testing.M) { programtest.Main(m, main) }

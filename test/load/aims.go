//go:build linux

package main

import "fmt"

// aims has a line for each figure that has an aim. A missed aim is no error: on a shared
// machine, any figure can be bad once.
var aims []string

var missed int // of the aims

func atLeast(aim, got float64, format string, args ...any) {
	noteAim(fmt.Sprintf(format, args...), got, "≥", aim, got >= aim)
}

func atMost(aim, got float64, format string, args ...any) {
	noteAim(fmt.Sprintf(format, args...), got, "≤", aim, got <= aim)
}

func noteAim(what string, got float64, relation string, aim float64, met bool) {
	result := "met"
	if !met {
		result = "MISSED"
		missed++
	}
	aims = append(aims, fmt.Sprintf("%-72s %8.2f   %s %-5g %s", what, got, relation, aim, result))
}

func printAims() {
	if len(aims) == 0 {
		return
	}
	fmt.Printf("\n%-72s %8s   aim\n", "", "measured")
	for _, line := range aims {
		fmt.Println(line)
	}
	fmt.Printf("\n%d met, %d missed\n", len(aims)-missed, missed)
}

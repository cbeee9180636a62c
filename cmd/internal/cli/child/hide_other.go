//go:build !linux

package child

func hideFromChild() {}

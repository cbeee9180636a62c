//go:build !linux

package proxy

func hideFromChild() {}

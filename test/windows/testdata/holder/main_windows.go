// Holder keeps a file open until its standard input ends.
//
//	holder reading|exclusive FILE
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"syscall"
)

func main() {
	sharing := map[string]uint32{
		"reading":   syscall.FILE_SHARE_READ | syscall.FILE_SHARE_WRITE, // as os.Open and C's fopen do
		"exclusive": 0,
	}
	name, err := syscall.UTF16PtrFromString(os.Args[2])
	if err == nil {
		_, err = syscall.CreateFile(name, syscall.GENERIC_READ, sharing[os.Args[1]], nil, syscall.OPEN_EXISTING, syscall.FILE_ATTRIBUTE_NORMAL, 0)
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("open")
	_, _ = io.Copy(io.Discard, os.Stdin)
}

// Package remedy builds the commands that nodes, the console and the jeton command suggest for a credential.
package remedy

import "jeton/internal/text/shell"

// String returns the command for copying into a shell.
func (c Command) String() string { return shell.CommandWithFlags(c.Command, c.Flags, c.Operands...) }

// Rotate returns the command that gives a valid token a new value.
func Rotate(account, name string) Command {
	return Command{Command: "jeton token rotate", Operands: []string{account, name}}
}

// Repair returns the command that gives an expired token a new value that works.
func Repair(account, name string, renewable bool) Command {
	c := Rotate(account, name)
	if !renewable { // a renewable token keeps its lifetime
		c.Flags = "--expires 90d"
	}
	return c
}

// Package remedy builds the commands that nodes, the console and the jeton command suggest for a credential.
package remedy

import (
	"jeton/internal/text/shell"
)

// String returns the command for copying into a shell.
func (c Command) String() string { return shell.CommandWithFlags(c.Command, c.Flags, c.Operands...) }

// Rotate returns the command that gives a valid token a new value.
func Rotate(account, name string) Command {
	return Command{Command: "jeton token rotate", Operands: []string{account + "/" + name}}
}

// Reenroll returns the command that prints an enrollment string for a token, even if it has expired.
func Reenroll(account, name string) Command {
	c := Rotate(account, name)
	c.Flags = "--enroll"
	return c
}

// Enroll returns the command that creates a token, and prints its enrollment string.
func Enroll(account, name string) Command {
	return Command{Command: "jeton token create", Flags: "--enroll", Operands: []string{account + "/" + name}}
}

// Repair returns the command that gives an expired token a new value that works.
func Repair(account, name string, renewable bool) Command {
	c := Rotate(account, name)
	if !renewable { // a renewable token keeps its lifetime
		c.Flags = "--expires 90d"
	}
	return c
}

// FinishDeletion returns the command that deletes the leftover tokens of a deleted account.
func FinishDeletion(account string) Command {
	return Command{Command: "jeton account delete", Flags: "--force", Operands: []string{account}}
}

// DeleteFileToken returns the command that deletes a token from the file of the node on whose machine it runs.
func DeleteFileToken(account, name string) Command {
	return Command{Command: "jeton service-tokens delete", Operands: []string{account, name}}
}

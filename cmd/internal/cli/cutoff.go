package cli

// ConfirmCutOff asks a person before a change whose dry run says that it cuts off a recent caller. It
// never asks a script.
func (p *Program) ConfirmCutOff(recentCaller bool) error {
	if !recentCaller || !IsTerminalIn(p.Stdin) || !IsTerminal(p.Stderr) {
		return nil
	}
	return p.Confirm("This cuts off callers of the last 7 days. Continue?", "skip the question with --yes")
}

// ConfirmLoss warns that a command is about to discard something, and then asks a person unless yes is set. It
// never asks a script.
func (p *Program) ConfirmLoss(warning, howToKeep string, yes bool) error {
	p.Notef("warning: %s", warning)
	if yes || !IsTerminalIn(p.Stdin) || !IsTerminal(p.Stderr) {
		return nil
	}
	return p.Confirm("Continue?", howToKeep+", or skip the question with --yes")
}

package cli

// ConfirmMistake stops a command before a known mistake that the user may really mean. Unless yes is set, a terminal
// is asked, and a script fails. The script's stdin is not read, because it may be meant for something else.
func (p *Program) ConfirmMistake(mistake, remedy string, yes bool) error {
	switch {
	case yes:
		return nil
	case !p.hasTerminal():
		return Conflict.Errorf("nothing was changed, because %s; %s, or confirm with --yes", mistake, remedy)
	}
	return p.ConfirmLoss(mistake, remedy, false)
}

// ConfirmAtTerminal is Confirm for a change that takes access away. It never asks a script, because nothing may
// block a revocation.
func (p *Program) ConfirmAtTerminal(question, howToSkip string) error {
	if !p.hasTerminal() {
		return nil
	}
	return p.Confirm(question, howToSkip)
}

func (p *Program) hasTerminal() bool { return IsTerminalIn(p.Stdin) && IsTerminal(p.Stderr) }

// ConfirmCutOff asks a person before a change whose dry run says that it cuts off a recent caller. It
// never asks a script.
func (p *Program) ConfirmCutOff(recentCaller bool) error {
	if !recentCaller {
		return nil
	}
	return p.ConfirmAtTerminal("This cuts off callers of the last 7 days. Continue?", "skip the question with --yes")
}

// ConfirmLoss warns that a command is about to discard something, and then asks a person unless yes is set. It
// never asks a script.
func (p *Program) ConfirmLoss(warning, howToKeep string, yes bool) error {
	p.Notef("warning: %s", warning)
	if yes {
		return nil
	}
	return p.ConfirmAtTerminal("Continue?", howToKeep+", or skip the question with --yes")
}

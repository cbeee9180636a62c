package peer

// KnowsKeys reports whether the key of any member is known. The first release recorded none.
func (p *Port) KnowsKeys() bool { return p.peers.list.known().haveKeys() }

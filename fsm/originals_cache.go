package fsm

import "slices"

// OriginalsCache remembers which accounts have Originals, so that an import need not read an account's tokens for each
// batch. It reads them again after any change to a native token, even a recorded use. It is right for any sequence of
// states, and fast if they differ little. The zero value is empty.
type OriginalsCache struct {
	tokens   *tree[PackedToken]
	receipts *tree[*UsedJWT]
	bytes    map[string]int // by account: what the receipts of its Originals will be charged
}

// cacheAbove is the number of native tokens above which an account is cached. A smaller account is cheaper to
// read again than to track.
const cacheAbove = 32

// Pending returns those of the accounts that have Originals. It also returns the state with the usage that their
// receipts will add, but without the receipts, for checking a budget.
func (c *OriginalsCache) Pending(s *State, accounts []string) (pending []string, charged *State) {
	c.moveTo(s)
	charged = new(*s)
	for _, account := range accounts {
		bytes, known := c.bytes[account]
		if !known {
			for t := range s.Originals(account) {
				bytes += (&UsedJWT{Digest: t.originalReceipt(), Account: account}).charge().bytes
			}
			if sumOf(s.tokens, account+"/") > cacheAbove {
				c.bytes[account] = bytes
			}
		}
		if bytes > 0 {
			pending = append(pending, account)
			charged.charge(charge{UsageOfReceipts, account, bytes})
		}
	}
	return pending, charged
}

// moveTo forgets the accounts whose Originals may differ in that state.
func (c *OriginalsCache) moveTo(s *State) {
	if len(c.bytes) == 0 {
		*c = OriginalsCache{s.tokens, s.usedJWTs, map[string]int{}}
		return
	}
	for _, t := range slices.Concat(difference(c.tokens, s.tokens)) {
		if t.mayHaveNativeSecret() {
			delete(c.bytes, t.unpack().Account)
		}
	}
	for _, receipt := range slices.Concat(difference(c.receipts, s.usedJWTs)) {
		if !receipt.isOfToken() {
			continue
		}
		if receipt.Account == "" { // it is from before BudgetLevel, and may belong to any account
			clear(c.bytes)
		}
		delete(c.bytes, receipt.Account)
	}
	c.tokens, c.receipts = s.tokens, s.usedJWTs
}

package variants

// journalVariant breaks one rule of docs/internals/journal.md. The simulation has no files, so a test of the store must
// find it.
type journalVariant struct {
	name   string
	test   string
	change change
}

const (
	inJournal = "cluster/raftstore/journal.go"
	inFormat  = "cluster/raftstore/journal_format.go"
	inFile    = "cluster/raftstore/journal_file.go"
	inLog     = "cluster/raftstore/logfile.go"
	inScan    = "cluster/raftstore/scan.go"
)

var journalVariants = []journalVariant{
	// Everything that reads the log knows the journal.
	{"a start ignores the journal", "TestAJournaledLogIsAnOrdinaryLogThroughCrashes",
		change{"cluster/raftstore/store.go", "return s.readJournal()", "return nil"}},
	{"a recovery lacks the journal's entries", "TestARecoveryAndAResumingNodeReadTheJournal",
		change{inScan, "append(s.unmoved, entry)\n\t\ts.noteIntact(entry)", "append(s.unmoved, entry)"}},
	{"a recovery seeks the lap only in the newest tree", "TestARecoveryAndAResumingNodeReadTheJournal",
		change{inScan, "s.values[lapKey] == nil", "false"}},
	{"a verification ignores the journal", "TestAVerificationCuresTheJournalFromMemory",
		change{inJournal, "if j == nil || j.lap == noLap {", "if true {"}},
	{"a verification seeks the journal's entries in bbolt", "TestAFullJournalMovesIntoBoltAndBeginsAgain",
		change{"cluster/raftstore/verify.go", "l.lastInBolt()", "l.bounds.Load().last"}},
	{"a repair leaves the journal behind", "TestTheJournalMovesWithItsStore",
		change{"cluster/raftstore/move.go", "journalName, ", ""}},
	{"a journal may continue an older log", "TestAnOlderCopyOfTheJournalOrOfTheLogIsDamage",
		change{inScan, "case entry.Index > s.last+1:", "case false:"}},

	// Damage is never the log's end, and a torn write is never damage.
	{"a damaged last batch counts as torn", "TestNoFlippedBitChangesTheJournalUnnoticed",
		change{inFormat, "if !torn {", "if !torn && next >= 0 {"}},
	{"a lost write before a later batch ends the log", "TestAStartRefusesAJournalThatHasLostAConfirmedBatch",
		change{inFormat, "torn := next < 0 && ", "torn := "}},
	{"a torn batch excuses the damage before it", "TestAStartRefusesAJournalThatHasLostAConfirmedBatch",
		change{inFormat, "if next < 0 {\n", "if next < 0 {\n if torn { found.lost = nil }\n"}},
	{"a damaged batch is skipped", "TestARecoveryAndAResumingNodeReadTheJournal",
		change{inScan, "s.badJournal = found.skipped\n", "\n"}},
	{"a sector is valid at any offset", "TestAStartRefusesAJournalThatHasLostAConfirmedBatch",
		change{inFormat, " ^ uint32(offset)", ""}},
	{"a missing journal is an empty one", "TestAStartRefusesAJournalThatHasLostAConfirmedBatch",
		change{inScan, "if s.badJournal = lossOf(err); s.badJournal != nil {", "if lossOf(err) != nil {"}},
	{"a new journal is filled with zeros", "TestATornBatchIsNoDamage",
		change{inFile, "sealBatch(noLap, 0, nil, journalSize)", "make([]byte, journalSize)"}},
	{"a batch is complete once its first sector is", "TestATornBatchIsNoDamage",
		change{inFormat, "if s.lap != l || s.start != start {", "if payload == nil && (s.lap != l || s.start != start) {"}},

	// Blocks of an earlier lap never count.
	{"every lap has the same name", "TestEntriesOfAnEarlierLapNeverComeBack",
		change{inJournal, "rand.Uint64() | 1", "rand.Uint64()&0 | 1"}},
	{"a lap survives a truncation", "TestEntriesOfAnEarlierLapNeverComeBack",
		change{inJournal, "\treturn l.setLap(noLap)", "return l.moveIntoBolt(nil)"}},
	{"a compaction drops entries of the journal that follow the snapshot", "TestAJournaledLogIsAnOrdinaryLogThroughCrashes",
		change{inJournal, "case replaced && to >= held.last:", "case replaced:"}},
	{"a start takes entries that have moved into bbolt", "TestAJournalDoesNotUndoALaterWriteToBolt",
		change{inScan, "case entry.Index <= s.last:", "case false:"}},
	{"a lap ends before its entries have moved", "TestAFullJournalMovesIntoBoltAndBeginsAgain",
		change{inJournal, "err := l.moveIntoBolt(nil);", "err := error(nil);"}},

	// A write fails only if it had no effect, and succeeds only once it is durable.
	{"an append is not synced", "TestAnAppendToTheJournalIsOneWriteAndOneSync",
		change{inJournal, "failure := machine.SyncData(j.file)", "var failure error"}},
	{"a failed sync fails the append", "TestAnAppendOutlastsAFailedWritebackOfTheJournal",
		change{inJournal, "if failure == nil {\n\t\treturn nil", "if true {\n\t\treturn failure"}},
	{"a failed sync is repeated without writing again", "TestAnAppendOutlastsAFailedWritebackOfTheJournal",
		change{inJournal, "if err := j.write(blocks); err != nil {", "if err := error(nil); err != nil {"}},
	{"a lap continues after a failed write", "TestALapEndsWithAWriteThatFails",
		change{inJournal, "j.spent = true\n", "\n"}},
	{"a start trusts the page cache", "TestAStartIgnoresACachedBatchThatTheDeviceLacks",
		change{inFile, "dropFromCache(file)\n\tcontent :=", "content :="}},
	{"a start relies on a batch that was not synced", "TestAStartOnAFullDiskKeepsTheJournalAndSyncsIt",
		change{inFile, "err = machine.Sync(file)", "err = nil"}},
	{"a start ignores a move that the disk has not confirmed", "TestAStartFailsIfTheDiskDoesNotConfirmTheJournalsMove",
		change{inJournal, " || l.unfinished", ""}},

	// A lost file is noticed before a write is confirmed.
	{"an append to a deleted journal is confirmed", "TestNoWriteIsConfirmedThatALostJournalWouldTakeWithIt",
		change{inJournal, "surelyLinked(j.file)", "true"}},
	{"an append to an overwritten journal is confirmed", "TestNoWriteIsConfirmedThatALostJournalWouldTakeWithIt",
		change{inJournal, "l.journal.checkLatest()", "nil"}},
	{"a journal that was moved stays in use", "TestAnIdleStoreNoticesThatItsJournalWasMoved",
		change{inLog, "l.journal.check()", "nil"}},
	{"an append is confirmed although the log was deleted", "TestNoAppendIsConfirmedOnceTheLogIsLost",
		change{inJournal, "if err := l.checkLinked(); err != nil {", "if err := error(nil); err != nil {"}},
	{"an append is confirmed although the log was overwritten", "TestNoAppendIsConfirmedOnceTheLogIsLost",
		change{inJournal, "l.checkWritable()", "nil"}},

	// Older releases and full disks.
	{"the journal begins before its feature level", "TestAStoreHasNoJournalUntilItIsToldToUseOne",
		change{inJournal, "!l.journaling.Load() || ", ""}},
	{"a clean stop leaves entries in the journal", "TestACleanStopLeavesEverythingInBolt",
		change{inLog, "l.removeJournal()", "l.closeJournal()"}},
	{"a start needs room for the journal's entries", "TestAStartOnAFullDiskKeepsTheJournalAndSyncsIt",
		change{inJournal, "err == nil || l.unfinished", "true || l.unfinished"}},
	{"a start needs room for entries that a snapshot replaces", "TestAStartOnAFullDiskDropsAJournalThatASnapshotReplaces",
		change{inJournal, "case replaced && to >= held.last:", "case false:"}},
	{"a compaction needs room before it frees any", "TestACompactionOnAFullDiskMakesRoomForTheJournalsEntries",
		change{inJournal, "case replaced && held.first < inBolt:", "case false:"}},
	{"a read-only disk is asked for a larger mapping", "TestADiskThatTakesNoWritesIsNotAskedForRoomForTheJournalsEntries",
		change{inJournal, "l.journal != nil && l.journal.spent", "false"}},
	{"an append needs room for a journal", "TestALogWithoutRoomForAJournalStillTakesEntries",
		change{inJournal, "l.createAt = time.Now().Add(createAgainAfter)\n\t\t\treturn nil", "return err"}},
}

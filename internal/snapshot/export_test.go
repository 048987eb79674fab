package snapshot

// NewDumpFile and Finish let a test hold an RDB file that is half written.
var NewDumpFile = newDumpFile

func (d *dumpFile) Finish() error { return d.finish(nil) }

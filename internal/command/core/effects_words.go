package core

// These words appear in the effects of several families, spelled as Redis replicates them.
var (
	WordSet        = []byte("SET")
	WordDel        = []byte("DEL")
	wordUnlink     = []byte("UNLINK")
	WordPexpireat  = []byte("PEXPIREAT")
	WordPxat       = []byte("PXAT")
	WordKeepttl    = []byte("KEEPTTL")
	WordAbsttl     = []byte("ABSTTL")
	WordHpexpireat = []byte("HPEXPIREAT")
	WordFields     = []byte("FIELDS")
	WordZero       = []byte("0")
)

// ExpireCommand deletes a key whose time has passed.
func ExpireCommand(c *Ctx) []byte { return deletionWord(c.Env.Settings.LazyExpire.Load()) }

// ServerDelCommand deletes a key in the course of another command.
func ServerDelCommand(c *Ctx) []byte { return deletionWord(c.Env.Settings.LazyServerDel.Load()) }

func deletionWord(lazy bool) []byte {
	if lazy {
		return wordUnlink
	}
	return WordDel
}

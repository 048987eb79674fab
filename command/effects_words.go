package command

// The words of commands that stand for others in the stream, as Redis writes them.
var (
	wordSet       = []byte("SET")
	wordDel       = []byte("DEL")
	wordUnlink    = []byte("UNLINK")
	wordPersist   = []byte("PERSIST")
	wordPexpireat = []byte("PEXPIREAT")
	wordPxat      = []byte("PXAT")
	wordKeepttl   = []byte("KEEPTTL")
	wordAbsttl    = []byte("ABSTTL")

	wordHset       = []byte("HSET")
	wordHsetex     = []byte("HSETEX")
	wordHdel       = []byte("HDEL")
	wordHpexpireat = []byte("HPEXPIREAT")
	wordHpersist   = []byte("HPERSIST")
	wordFields     = []byte("FIELDS")
	wordOne        = []byte("1")

	wordLpop      = []byte("LPOP")
	wordRpop      = []byte("RPOP")
	wordLmove     = []byte("LMOVE")
	wordRpoplpush = []byte("RPOPLPUSH")
	wordZpopmin   = []byte("ZPOPMIN")
	wordZpopmax   = []byte("ZPOPMAX")
	wordSrem      = []byte("SREM")
	wordZadd      = []byte("zadd")

	wordXclaim         = []byte("XCLAIM")
	wordXgroup         = []byte("XGROUP")
	wordSetid          = []byte("SETID")
	wordCreateConsumer = []byte("CREATECONSUMER")
	wordEntriesRead    = []byte("ENTRIESREAD")
	wordZero           = []byte("0")
	wordTime           = []byte("TIME")
	wordRetryCount     = []byte("RETRYCOUNT")
	wordForce          = []byte("FORCE")
	wordJustID         = []byte("JUSTID")
	wordLastID         = []byte("LASTID")
	wordXack           = []byte("XACK")
	wordXdel           = []byte("XDEL")
	wordXtrim          = []byte("XTRIM")
	wordMaxLen         = []byte("MAXLEN")
	wordMinID          = []byte("MINID")
	wordAcked          = []byte("ACKED")
	wordXadd           = []byte("XADD")
	wordXcfgset        = []byte("XCFGSET")
	wordXidmprecord    = []byte("XIDMPRECORD")
	wordIdmpDuration   = []byte("IDMP-DURATION")
	wordIdmpMaxSize    = []byte("IDMP-MAXSIZE")
	wordExactly        = []byte("=")
)

// expiredWord deletes a key whose time has passed.
func (c *Ctx) expiredWord() []byte { return deletionWord(c.Env.Settings.LazyExpire.Load()) }

// serverDelWord deletes a key in the course of another command.
func (c *Ctx) serverDelWord() []byte { return deletionWord(c.Env.Settings.LazyServerDel.Load()) }

func deletionWord(lazy bool) []byte {
	if lazy {
		return wordUnlink
	}
	return wordDel
}

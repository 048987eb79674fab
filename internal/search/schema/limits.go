package schema

// The limits of a definition. Stored definitions are parsed again when they are loaded, so a
// release must never lower one.
const (
	MaxName       = 1024    // bytes in the name of an index, an alias or a synonym group
	MaxSize       = 1 << 20 // bytes in all arguments of FT.CREATE, and one more for each
	MaxFields     = 1024
	MaxTextFields = 128
	MaxPrefixes   = 1024
	MaxStopWords  = 16384
	MaxDim        = 32768
	MaxM          = 512
	MaxEF         = 100_000
	maxFactor     = 1e9 // for WEIGHT and EPSILON
)

// The defaults of Redis.
const (
	DefaultLanguage       = "english"
	defaultM              = 16
	defaultEFConstruction = 200
	DefaultEFRuntime      = 10
	DefaultEpsilon        = 0.01
)

package isolation_test

// TestEveryCommandIsClassified needs the FT commands. Its own file cannot import a package that depends on isolation.
import _ "clusternode/internal/search"

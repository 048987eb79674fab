package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// root is the module's root, as seen by the tests of a package in internal/testing.
const root = "../../.."

// CodeBlock matches a fenced code block. Its groups are the language and the text.
var CodeBlock = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")

var (
	heading     = regexp.MustCompile(`(?m)^#+ `)
	indentation = regexp.MustCompile(`(?m)^ +`)
)

// Block returns a code block of a section such as "docs/page.md#Heading", with the indentation of all lines removed.
// The path is relative to the module's root, and the first block has the number 0.
func Block(t testing.TB, section string, number int) string {
	t.Helper()
	name, title, _ := strings.Cut(section, "#")
	page, err := os.ReadFile(filepath.Join(root, name))
	require.NoError(t, err)
	_, text, _ := strings.Cut(string(page), "# "+title+"\n")
	blocks := CodeBlock.FindAllStringSubmatch(indentation.ReplaceAllString(heading.Split(text, 2)[0], ""), -1)
	require.Greater(t, len(blocks), number, section)
	return blocks[number][2]
}

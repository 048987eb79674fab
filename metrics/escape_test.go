package metrics

import (
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOutsideText(t *testing.T) {
	r := New("n", Section[int]{Title: "T", Items: []Item[int]{
		Label("host", func(int) string { return "h\r\nrole:master" }),
		Label("path", func(int) string { return "/a=b" }),
		Label("list", func(int) string { return "a,b=c" }),
		&Family[int]{
			Series: []Series{{Name: "rows", Kind: Level, Labels: []string{"l"}, Field: "n"}},
			Rows: func(_ int, yield func(*Row)) {
				for _, text := range []string{"\xff", `\xff`, "#:,=\n"} {
					yield(&Row{Name: "row_" + text, Labels: []string{text}, Fields: []Field{{"ip", Text(text)}, {"n", Int(1)}}})
				}
			},
		},
	}})
	want := ""
	for _, line := range []string{
		"# T", `host:h\r\nrole:master`, "path:/a=b", `list:a\x2cb\x3dc`,
		`row_\xff:ip=\xff,n=1`, `row_\xff:ip=\xff,n=1`, `row___,=_:ip=#:\x2c\x3d\n,n=1`,
	} {
		want += line + "\r\n"
	}
	require.Equal(t, want, string(r.Info(nil, 0)))

	page := httptest.NewRecorder()
	Handler(r, func() int { return 0 }).ServeHTTP(page, httptest.NewRequest("GET", "/metrics", nil))
	require.Equal(t, 200, page.Code, page.Body.String())
	require.Contains(t, page.Body.String(), `n_rows{l="\\xff"} 1`)
}

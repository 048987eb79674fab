package store

import (
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestCredentialChain configures one source after the other, each of which must override the earlier ones.
func TestCredentialChain(t *testing.T) {
	var down atomic.Bool
	issuer := serve(t, func(w http.ResponseWriter, r *http.Request) {
		expires := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
		const role = `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":"s","Token":"t","Expiration":%q}`
		switch token := r.FormValue("WebIdentityToken"); {
		case down.Load():
			refuse(w, 400, "InvalidIdentityToken", token)
		case token != "":
			fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
				<AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
				<Expiration>%s</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, token, expires)
		case r.URL.Path == "/container":
			fmt.Fprintf(w, role, r.Header.Get("Authorization"), expires)
		case strings.HasSuffix(r.URL.Path, "/name"):
			fmt.Fprintf(w, role, "instance", expires)
		default: // the session token and the role's name
			io.WriteString(w, "name")
		}
	})
	open := func() *bucket {
		return openMock(t, func(w http.ResponseWriter, r *http.Request) { sendObject(w, r, r.Header.Get("Authorization")) })
	}
	signs := func(s *bucket, key string) {
		t.Helper()
		got, err := s.Get(t.Context(), "x", 1000)
		require.NoError(t, err)
		require.Contains(t, string(got), "Credential="+key+"/")
	}
	fails := func(text string) {
		t.Helper()
		_, err := open().Get(t.Context(), "x", 1000)
		require.ErrorContains(t, err, text)
		require.NotErrorIs(t, err, fs.ErrNotExist)
		require.NotContains(t, err.Error(), "hunter")
	}
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", issuer)
	t.Setenv("AWS_ENDPOINT_URL_STS", issuer)
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	fails("set both")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "")
	fails("no S3 credentials")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "")
	signs(open(), "instance")

	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", issuer+"/container")
	t.Setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", tempFile(t, "container"))
	signs(open(), "container")

	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", tempFile(t, "[default]\naws_access_key_id=profile\naws_secret_access_key=s\n"))
	signs(open(), "profile")
	t.Setenv("AWS_PROFILE", "broken")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", tempFile(t, "[broken]\naws_secret_access_key hunter\n"))
	fails(`the profile "broken"`)

	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", t.TempDir()+"/missing")
	fails("the web identity")
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", tempFile(t, "first"))
	s := open()
	signs(s, "first")
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", tempFile(t, "hunter"))
	signs(s, "first")
	s.chain.refreshAt = time.Time{}
	signs(s, "hunter")
	down.Store(true)
	fails("InvalidIdentityToken")
	s.chain.refreshAt = time.Time{}
	signs(s, "hunter") // They are still valid.

	t.Setenv("AWS_ACCESS_KEY_ID", "static")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	signs(open(), "static")
}

package json

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"strings"
	"testing"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/json/document"

	"github.com/stretchr/testify/require"
)

// fields is a datatype.Reader of varints. A string is its length and its bytes.
type fields struct {
	datatype.Reader
	in *bytes.Buffer
}

func (f fields) Uint() (uint64, error)               { return binary.ReadUvarint(f.in) }
func (f fields) Corrupt(s string, args ...any) error { return fmt.Errorf(s, args...) }

func (f fields) Count(int) (int, error) {
	n, err := f.Uint()
	return int(n & math.MaxInt32), err
}

func (f fields) Int() (int64, error) {
	n, err := f.Uint()
	return int64(n), err
}

func (f fields) Double() (float64, error) {
	n, err := f.Uint()
	return math.Float64frombits(n), err
}

func (f fields) Bytes() ([]byte, error) {
	n, err := f.Count(1)
	return f.in.Next(n), err
}

const version0 = "\x20\x01\x80\x01\x01a\x40\x05\x01\x02\x01\"\x04\x00\x08\x07\x10\x011"

func textOfVersion0(input []byte) ([]byte, error) {
	r := treeReader{Reader: fields{in: bytes.NewBuffer(input)}}
	err := r.node(0)
	return r.Buf, err
}

func TestVersion0(t *testing.T) {
	text, err := textOfVersion0([]byte(version0))
	require.NoError(t, err)
	require.Equal(t, `{"a":[null,"\"",0.0,7,true]}`, string(text))
}

func FuzzVersion0(f *testing.F) {
	f.Add([]byte(version0))
	f.Fuzz(func(t *testing.T, input []byte) {
		if text, err := textOfVersion0(input); err == nil {
			d := document.Doc{Budget: math.MaxInt64}
			if _, _, err := d.Parse(text, nil); err != nil {
				require.ErrorContains(t, err, "unicode") // in a member's name
			}
		}
	})
}

// version4 has CBOR and its text, which is empty if it is invalid. The valid ones are from Redis 8.8.
var version4 = map[string]string{
	"a26161d8484301020361736178":             `{"a":[1,2,3],"s":"x"}`,
	"d8544acd34662ed163ff7b0200":             "[0.3,0.1,1000.5,65504.0,1e-7]",
	"da000100004a9a3ecd3d7a444940ad60":       "[0.3,0.1,1000.0,3.14,9.972771014849226e19]",
	"da000100004480494940":                   "[1048576.0,3.140625]",
	"d855489a99993eead6fc3d":                 "[0.3,0.12345679]",
	"d85650333333333333d33f9a9999999999b93f": "[0.3,0.1]",
	"8201f94100":                             "[1,2.5]",

	"": "", "0000": "", "9bffffffffffffffff": "", "9f": "", "a10101": "", "61ff": "", "f97c00": "", "f7": "",
	"d8544100": "", "d85442007c": "", "c140": "", "3bffffffffffffffff": "", strings.Repeat("81", 129) + "00": "",
}

func TestVersion4(t *testing.T) {
	for digits, want := range version4 {
		input, _ := hex.DecodeString(digits)
		text, err := textOfCBOR(input)
		if want == "" {
			require.Error(t, err, digits)
			continue
		}
		require.NoError(t, err, digits)
		require.Equal(t, want, string(text))
	}
}

func FuzzVersion4(f *testing.F) {
	for digits := range version4 {
		input, _ := hex.DecodeString(digits)
		f.Add(input)
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		if text, err := textOfCBOR(input); err == nil {
			d := document.Doc{Budget: math.MaxInt64}
			_, _, err := d.Parse(text, nil)
			require.NoError(t, err)
		}
	})
}

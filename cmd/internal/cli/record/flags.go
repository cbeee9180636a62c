package record

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/internal/text/timevalue"
	"jeton/model/resource"
	"jeton/model/trust"
)

// fieldFlags are the flags of a kind's fields.
type fieldFlags struct {
	set    *pflag.FlagSet
	fields []resource.Field
}

// addFieldFlags adds a flag for each field but one.
func addFieldFlags(set *pflag.FlagSet, kind *resource.Kind, except string) fieldFlags {
	flags := fieldFlags{set: set}
	for _, f := range kind.Fields {
		if f.Key == except {
			continue
		}
		flags.fields = append(flags.fields, f)
		switch name, usage := f.FlagName(), cmp.Or(f.Usage, usageOf(f)); f.Type {
		case resource.Bool:
			set.Bool(name, f.Default == "true", usage)
		case resource.Names, resource.Limit:
			set.StringArray(name, nil, usage)
		case resource.Claims:
			set.Var(claimsFlag{}, name, usage)
		default:
			set.String(name, "", usage)
		}
		cli.AllowEmpty(set, f.FlagName())
	}
	return flags
}

// usageOf makes a flag's usage from the help of its field. pflag takes a word in backquotes for the
// name of the value.
func usageOf(f resource.Field) string {
	usage := strings.TrimSuffix(strings.ReplaceAll(f.Help, "`", ""), ".")
	if usage != "" && !strings.HasPrefix(usage, "Jeton") {
		usage = strings.ToLower(usage[:1]) + usage[1:]
	}
	switch f.Type {
	case resource.Word, resource.Prose, resource.Bool, resource.Claims:
		if f.Choices != nil {
			usage += ": " + strings.Join(f.Choices, ", ")
		}
		return usage
	case resource.Names, resource.Limit:
		return usage + "; repeat it for each `value`"
	case resource.KeySet, resource.Certificates, resource.Object:
		return usage + "; give a `file`"
	default:
		return usage + "; give `JSON`"
	}
}

// read returns the fields whose flags were given.
func (flags fieldFlags) read(p *cli.Program) (resource.Body, error) {
	given := resource.Body{}
	for _, f := range flags.fields {
		flag := flags.set.Lookup(f.FlagName())
		if !flag.Changed {
			continue
		}
		var err error
		switch text := flag.Value.String(); {
		case f.Type == resource.Bool:
			resource.Set(given, f.Key, text == "true")
		case f.Type == resource.Names, f.Type == resource.Limit:
			values := flag.Value.(pflag.SliceValue).GetSlice()
			if f.Type == resource.Names && f.Key != "roles" && slices.Equal(values, []string{""}) { // withRoles reads roles
				values = []string{}
			}
			resource.Set(given, f.Key, values)
		case f.Type == resource.Claims:
			resource.Set(given, f.Key, map[string]string(flag.Value.(claimsFlag)))
		case f.Duration:
			converted, _ := timevalue.APIDuration(text) // the node refuses any other value, and names the limits
			resource.Set(given, f.Key, cmp.Or(converted, text))
		case f.Type == resource.Word, f.Type == resource.Prose, text == "":
			resource.Set(given, f.Key, text)
		case f.Type == resource.KeySet:
			given[f.Key], err = readKeySet(p, text)
		case f.Type == resource.Object:
			given[f.Key], err = p.ReadJSONObject(text, maxObjectFile, `{"key":"value"}`)
		case f.Type == resource.Certificates:
			text, err = readCertificates(text)
			resource.Set(given, f.Key, text)
		case json.Valid([]byte(text)):
			given[f.Key] = json.RawMessage(text)
		default:
			err = cli.UsageErrorf("the value of --%s must be JSON", flag.Name)
		}
		if err != nil {
			return nil, err
		}
	}
	return given, nil
}

// checkRequired names all flags that a new record needs, if one is missing. A required list may be
// empty.
func checkRequired(kind *resource.Kind, given resource.Body) error {
	var needed []string
	complete := true
	for _, f := range kind.Fields {
		if !f.Required || f.Type == resource.Names {
			continue
		}
		flag := "--" + f.FlagName()
		if f.Type == resource.Claims {
			flag = "at least one " + flag
		}
		needed, complete = append(needed, flag), complete && given[f.Key] != nil && string(given[f.Key]) != `""`
	}
	if complete {
		return nil
	}
	return cli.UsageErrorf("%s needs %s", kind.WithArticle(), strings.Join(needed, " and "))
}

const maxKeySetFile = 512 << 10

func readKeySet(p *cli.Program, file string) (json.RawMessage, error) {
	text, err := p.ReadText(file, maxKeySetFile)
	if err != nil {
		return nil, err
	}
	// Checked here too, so that a private key does not leave this machine.
	if err := trust.CheckKeySet(json.RawMessage(text)); err != nil {
		return nil, fmt.Errorf("%s cannot be used: %s", file, cli.Visible(err.Error()))
	}
	return json.RawMessage(text), nil
}

const maxObjectFile = 512 << 10

func readCertificates(file string) (string, error) {
	pem, err := localfile.ReadPEM(file)
	if strings.Contains(string(pem), "PRIVATE KEY") {
		return "", fmt.Errorf("%s holds a private key; give a file with only the CA's certificate", file)
	}
	return string(pem), err
}

// claimsFlag is the value of --claim.
type claimsFlag map[string]string

func (claimsFlag) Type() string { return "NAME=VALUE" }

func (c claimsFlag) String() string { return strings.Join(c.list(), " ") }

func (c claimsFlag) list() (claims []string) {
	for _, name := range slices.Sorted(maps.Keys(c)) {
		claims = append(claims, name+"="+c[name])
	}
	return claims
}

func (c claimsFlag) Set(text string) error {
	name, value, ok := strings.Cut(text, "=")
	if !ok {
		return fmt.Errorf("must have the form %s, such as repository_id=42", c.Type())
	}
	if _, twice := c[name]; twice {
		return fmt.Errorf("%s is given twice; all claims must match, so create a trust for each alternative", cli.Visible(name))
	}
	c[name] = value
	return nil
}

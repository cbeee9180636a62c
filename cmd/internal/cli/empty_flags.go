package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/internal/text/lazyregexp"
)

const emptyIsAValue = "jeton_empty_is_a_value"

// AllowEmpty exempts a flag whose empty value has a meaning, such as clearing a field.
func AllowEmpty(flags *pflag.FlagSet, name string) {
	_ = flags.SetAnnotation(name, emptyIsAValue, []string{}) // it fails only for an unknown flag
}

// fileOperand matches the usage line of a command whose argument is a file or a directory.
var fileOperand = lazyregexp.New(`^\S+ (FILE|DIRECTORY)`)

// refuseEmpty stops a script whose variable is unset. If the flag counted as absent, the command would act on a
// different cluster, as a different user, or without the file.
func refuseEmpty(cmd *cobra.Command, args []string) (err error) {
	if file := fileOperand.FindStringSubmatch(cmd.Use); file != nil && slices.Contains(args, "") {
		return UsageErrorf("the argument %s is empty: give it a value", file[1])
	}
	isEmpty := func(value string) bool { return strings.TrimSpace(value) == "" }
	cmd.Flags().Visit(func(f *pflag.Flag) {
		_, allowed := f.Annotations[emptyIsAValue]
		empty := f.Value.Type() == "string" && isEmpty(f.Value.String())
		// An empty list of roles or paths is a value, but an empty file or address is not.
		if list, isList := f.Value.(pflag.SliceValue); isList && slices.Contains([]string{"FILE", "URL", "ADDRESS"}, Placeholder(f)) {
			empty = len(list.GetSlice()) == 0 || slices.ContainsFunc(list.GetSlice(), isEmpty)
		}
		if empty && !allowed && err == nil {
			err = UsageErrorf("--%s is empty: give it a value, or leave the flag out", f.Name)
		}
	})
	return err
}

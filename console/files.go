package console

import "time"

// fileComparisonAge lets all open overviews, which refresh every few seconds, share one comparison.
const fileComparisonAge = 15 * time.Second

func (c *console) aboutFiles(r *request, data *overviewData) error {
	files, err := c.Security.CompareFiles(r.Context(), r.who, "", fileComparisonAge)
	data.facts.FileWarnings, data.facts.FileNotes = files.Warnings, files.Notes
	return err
}

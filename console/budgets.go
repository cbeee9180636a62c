package console

import (
	"errors"

	"jeton/internal/text/bytesize"
)

// maxBudgetRows is how many budgets the overview lists. It warns about all of them.
const maxBudgetRows = 5

// budgetTable has the fullest of the budgets that the caller may see.
type budgetTable struct {
	Rows           []budgetRow
	Budget         string
	Enforced, More bool
}

type budgetRow struct {
	Name, Stored, Largest string
	Percent               int64
}

func (c *console) aboutBudgets(r *request, data *overviewData) error {
	report, err := c.Security.Budgets(r.Context(), r.who)
	if err != nil {
		return err
	}
	table := budgetTable{Budget: bytesize.Rounded(report.Budget), Enforced: report.Enforced, More: len(report.Namespaces) > maxBudgetRows}
	for _, u := range report.Namespaces {
		if len(table.Rows) < maxBudgetRows {
			table.Rows = append(table.Rows, budgetRow{u.Name, bytesize.Rounded(u.Bytes), u.Largest, 100 * u.Bytes / report.Budget})
		}
		for _, warning := range u.Warnings {
			data.Attention = append(data.Attention, attention{Text: sentence(errors.New(warning))})
		}
	}
	data.Budgets = table
	return nil
}

package console

import (
	"jeton/internal/finding"
	"jeton/internal/text/bytesize"
)

// maxBudgetRows is how many budgets the overview lists. It warns about all of them.
const maxBudgetRows = 5

// budgetTable has the fullest of the budgets that the caller may see.
type budgetTable struct {
	Rows   []budgetRow
	Budget string
	More   bool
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
	table := budgetTable{Budget: bytesize.Rounded(report.Budget)}
	data.facts.Budgets = finding.Budgets{Bytes: report.Budget, OnlyWarn: !report.Enforced}
	for _, u := range report.Namespaces {
		switch percent := 100 * u.Bytes / report.Budget; {
		case percent == 0:
		case len(table.Rows) == maxBudgetRows:
			table.More = true
		default:
			table.Rows = append(table.Rows, budgetRow{u.Name, bytesize.Rounded(u.Bytes), u.Largest, percent})
		}
		data.facts.Budgets.Warnings = append(data.facts.Budgets.Warnings, u.Warnings...)
	}
	data.Budgets = table
	return nil
}

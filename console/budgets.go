package console

import (
	"jeton/internal/budget"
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

func budgetTableOf(report budget.Report) budgetTable {
	table := budgetTable{Budget: bytesize.Rounded(report.Budget)}
	for _, u := range report.Namespaces {
		switch percent := 100 * u.Bytes / report.Budget; {
		case percent == 0:
		case len(table.Rows) == maxBudgetRows:
			table.More = true
		default:
			table.Rows = append(table.Rows, budgetRow{u.Name, bytesize.Rounded(u.Bytes), u.Largest, percent})
		}
	}
	return table
}

package console

import (
	"cmp"
	"slices"

	"jeton/auth/budget"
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
	Name, Stored, Largest, LargestLoginAccount string
	Percent, LoginPercent                      int64
}

func (r budgetRow) fullness() int64 { return max(r.Percent, r.LoginPercent) }

func budgetTableOf(report budget.Report) budgetTable {
	var rows []budgetRow
	for _, u := range report.Namespaces {
		row := budgetRow{u.Name, bytesize.Rounded(u.Bytes), u.Largest, u.LargestLoginAccount, 100 * u.Bytes / report.Budget, 100 * u.Logins / report.LoginLimit}
		if row.fullness() > 0 {
			rows = append(rows, row)
		}
	}
	slices.SortStableFunc(rows, func(a, b budgetRow) int { return cmp.Compare(b.fullness(), a.fullness()) })
	return budgetTable{Rows: rows[:min(len(rows), maxBudgetRows)], Budget: bytesize.Rounded(report.Budget), More: len(rows) > maxBudgetRows}
}

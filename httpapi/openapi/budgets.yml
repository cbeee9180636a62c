paths:
  /_jeton/budget:
    get:
      operationId: getBudgets
      summary: Say how much of its budget each namespace uses
      description: A team sees the namespaces in which it manages something.
      x-privileges: [read_security]
      responses:
        "200": {description: The namespaces that have stored something., schema: {$ref: Budgets}}

components:
  schemas:
    Budgets:
      type: object
      required: [budget_in_bytes, login_limit_in_bytes, enforced, namespaces]
      properties:
        budget_in_bytes: {type: integer, format: int64, description: The setting `namespace.budget`.}
        login_limit_in_bytes: {type: integer, format: int64, description: What the access tokens and used JWTs of a namespace may take. Small accounts may pass it by a quarter.}
        enforced: {type: boolean, description: False in an upgraded cluster until the setting is set.}
        namespaces:
          type: array
          description: The largest first.
          items:
            type: object
            required: [name, stored_in_bytes, kinds_in_bytes, logins_in_bytes]
            properties:
              name: {type: string, description: "A namespace, or the pattern whose namespaces share the budget."}
              stored_in_bytes: {type: integer, format: int64}
              kinds_in_bytes:
                type: object
                description: "By `accounts`, `tokens`, `receipts`, `trusts`, `services` and `callers`."
                additionalProperties: {type: integer, format: int64}
              largest_kind: {type: string}
              logins_in_bytes: {type: integer, format: int64}
              largest_login_account: {type: string, description: "The account with the most of `logins_in_bytes`. Absent if the caller may not see it."}
              largest_login_account_in_bytes: {type: integer, format: int64, description: That account's part of `logins_in_bytes`.}
              warnings: {type: array, items: {type: string}, description: "Sentences for people, from 80 % of a limit."}

module jeton/client

go 1.24.0

module example.com/client

go 1.27.0

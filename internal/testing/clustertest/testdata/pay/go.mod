module example.com/pay

go 1.27

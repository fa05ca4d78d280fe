module example.com/tills

go 1.27

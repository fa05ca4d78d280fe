module example.com/tills

go 1.26

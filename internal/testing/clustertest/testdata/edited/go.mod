module example.com/edited

go 1.27.0

module example.com/past

go 1.26

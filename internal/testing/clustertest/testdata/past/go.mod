module example.com/past

go 1.27

module example.com/ycsb

go 1.27

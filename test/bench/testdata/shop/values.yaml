image: example.org/shop:0

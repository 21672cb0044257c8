package com.example.shop;

record Order(String article, int quantity) {}

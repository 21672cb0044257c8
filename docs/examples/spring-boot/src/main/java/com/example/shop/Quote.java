package com.example.shop;

record Quote(long totalCents) {}

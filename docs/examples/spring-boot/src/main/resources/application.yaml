spring:
  application:
    name: shop

package com.example.shop;

import io.grapevine.work.WorkHandler;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

@SpringBootApplication
public class ShopApplication {

  public static void main(String[] arguments) {
    SpringApplication.run(ShopApplication.class, arguments);
  }

  @Bean
  WorkHandler quoteHandler(PriceList prices) {
    return new QuoteHandler(prices);
  }
}

package com.example.shop;

import java.util.Map;
import java.util.Optional;
import org.springframework.stereotype.Service;

@Service
class PriceList {
  private final Map<String, Long> cents = Map.of("apples", 40L, "pears", 55L);

  Optional<Long> centsFor(String article) {
    return Optional.ofNullable(cents.get(article));
  }
}

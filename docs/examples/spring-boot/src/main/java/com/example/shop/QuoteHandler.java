package com.example.shop;

import io.grapevine.client.JobHandler;
import io.grapevine.client.WorkException;
import org.springframework.stereotype.Component;

@Component
class QuoteHandler {
  private final PriceList prices;

  QuoteHandler(PriceList prices) {
    this.prices = prices;
  }

  @JobHandler("quote")
  Quote quote(Order order) {
    if (order.quantity() < 1) {
      throw WorkException.permanent("The quantity must be at least 1");
    }
    long cents =
        prices
            .centsFor(order.article())
            .orElseThrow(() -> WorkException.permanent("We sell no " + order.article()));
    return new Quote(cents * order.quantity());
  }
}

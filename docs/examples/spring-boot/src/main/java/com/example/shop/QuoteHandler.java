package com.example.shop;

import io.grapevine.job.WorkType;
import io.grapevine.work.JobContext;
import io.grapevine.work.WorkException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;

class QuoteHandler implements WorkHandler {
  private final PriceList prices;

  QuoteHandler(PriceList prices) {
    this.prices = prices;
  }

  @Override
  public WorkType type() {
    return new WorkType("quote");
  }

  @Override
  public String description() {
    return "Calculates the price of an order.";
  }

  @Override
  public String payloadSchema() {
    return """
    {"required": ["article", "quantity"],
     "properties": {"article": {"type": "string"}, "quantity": {"minimum": 1}}}
    """;
  }

  @Override
  public String example() {
    return "{\"article\": \"apples\", \"quantity\": 3}";
  }

  @Override
  public WorkResult run(JobContext job) {
    Order order = job.payloadAs(Order.class);
    long cents =
        prices
            .centsFor(order.article())
            .orElseThrow(() -> WorkException.badInput("We sell no " + order.article()));
    return WorkResult.json(new Quote(cents * order.quantity()));
  }
}

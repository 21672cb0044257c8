package com.example.shop;

import java.util.List;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Gives the example its own security rules and database. */
@RestController
class Opinions {
  private final JdbcClient database;

  Opinions(JdbcClient database) {
    this.database = database;
  }

  @Bean
  static SecurityFilterChain rules(HttpSecurity http) {
    return http.csrf(csrf -> csrf.disable())
        .httpBasic(Customizer.withDefaults())
        .authorizeHttpRequests(
            calls -> calls.requestMatchers("/admin").authenticated().anyRequest().permitAll())
        .build();
  }

  @GetMapping("/tables")
  List<String> tables() {
    return database
        .sql("select name from sqlite_master where type = 'table' order by name")
        .query(String.class)
        .list();
  }
}

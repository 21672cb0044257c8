package io.grapevine.scraper.api;

import io.grapevine.rest.ContractAgreementTest;
import org.springframework.context.annotation.Import;

/** Holds the calls of this feature against the contract. */
@Import(CrawlsApi.class)
class CrawlsContractTest extends ContractAgreementTest {}

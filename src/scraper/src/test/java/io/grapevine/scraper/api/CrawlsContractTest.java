package io.grapevine.scraper.api;

import io.grapevine.rest.ContractAgreementTest;
import org.junit.jupiter.api.Tag;
import org.springframework.context.annotation.Import;

/** Holds the calls of this feature against the contract. */
@Import(CrawlsApi.class)
@Tag("slow")
class CrawlsContractTest extends ContractAgreementTest {}

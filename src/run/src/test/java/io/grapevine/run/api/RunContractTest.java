package io.grapevine.run.api;

import io.grapevine.rest.ContractAgreementTest;
import org.junit.jupiter.api.Tag;
import org.springframework.context.annotation.Import;

/** Holds the calls of this feature against the contract. */
@Import(RunSlice.class)
@Tag("slow")
class RunContractTest extends ContractAgreementTest {}

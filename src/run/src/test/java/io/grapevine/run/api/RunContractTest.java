package io.grapevine.run.api;

import io.grapevine.rest.ContractAgreementTest;
import org.springframework.context.annotation.Import;

/** Holds the calls of this feature against the contract. */
@Import(RunSlice.class)
class RunContractTest extends ContractAgreementTest {}

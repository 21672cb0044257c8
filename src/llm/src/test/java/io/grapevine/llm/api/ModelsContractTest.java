package io.grapevine.llm.api;

import io.grapevine.rest.ContractAgreementTest;
import org.springframework.context.annotation.Import;

/** Holds the calls of this feature against the contract. */
@Import(ModelsSlice.class)
class ModelsContractTest extends ContractAgreementTest {}

package io.grapevine.llm.api;

import io.grapevine.rest.ContractAgreementTest;
import org.junit.jupiter.api.Tag;
import org.springframework.context.annotation.Import;

/** Holds the calls of this feature against the contract. */
@Import(ModelsSlice.class)
@Tag("slow")
class ModelsContractTest extends ContractAgreementTest {}

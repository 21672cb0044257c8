/**
 * Which machines get the runs of this one, and how trust and lending follow the list of members.
 * {@link io.grapevine.run.consent.Consent} has the rules.
 */
@NullMarked
package io.grapevine.run.consent;

import org.jspecify.annotations.NullMarked;

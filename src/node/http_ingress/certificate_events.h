// Translates a change of a host's certificates into an event of the type "certificate". Its action is "issue"
// when the proxies get another certificate, and "fail" when a source has failed to provide one.
#pragma once
#include "engine/events.h"
#include "model/certificates.h"

namespace panal {

// `before` is null for a new host. The events have the local scope and no time.
std::vector<EngineEvent> certificate_events(const HostCertificate* before, const HostCertificate& after);

}  // namespace panal

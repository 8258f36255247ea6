// Renders service specs for API responses. The store keeps every spec with its defaults filled in, so two
// notations of one spec never cause a rolling update. Docker returns only the sections that the client sent,
// and tools compare the response with their request. `ServiceSpec::sent_sections` records those sections.
#pragma once
#include "base/json.h"
#include "swarm/control/context.h"

namespace panal {

enum class Defaults { kOmit, kInsert };

// Decodes and normalizes the spec of a request, and records which optional sections the client sent.
Result<ServiceSpec> parse_service_spec(const control::Context& context, const Json& request);
// Renders a spec with the sections that the client sent. kInsert adds the defaults, for ?insertDefaults.
Json spec_view(ServiceSpec spec, Defaults defaults);
// The spec of a task, in the notation of its service. `service` is null if the service was removed.
Json task_spec_view(const TaskSpec& task, const Service* service);

}  // namespace panal

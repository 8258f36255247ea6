// Checks the labels that route HTTP requests against the user's grants. It reads Traefik's labels even if the
// swarm does not, because Traefik itself may.
#pragma once
#include "access/rights.h"

namespace panal::access {

// `labels` are those of the service or of its containers.
Result<> check_routes(const Rights& rights, const ServiceSpec& spec, const Labels& labels);
// Denies an alias by which a service could pass for one of another stack.
Result<> check_alias(const Rights& rights, const std::string& alias);

}  // namespace panal::access

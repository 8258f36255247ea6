// Finds out whether the daemon is a release of Panal with which this client works.
#pragma once
#include "client/client.h"

namespace panal::client {

// Returns false for another engine, such as Docker. Fails with kUnsupported for a release before 0.22.0.
Result<bool> is_panal_daemon(const Client& client);
// Also fails with kUnsupported for another engine, which would ignore or misread `feature`.
Result<> require_panal(const Client& client, std::string_view feature);

}  // namespace panal::client

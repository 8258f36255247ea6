// The engine of a daemon that this client is connected to. It builds, pulls, starts and stops with the code
// of `panal compose`.
#pragma once
#include "cli/compose/operations/context.h"
#include "project/machine/engine.h"

namespace panal::home {

// The context must outlive the result.
std::unique_ptr<project::Engine> make_client_engine(const compose::Context& ctx);

}  // namespace panal::home

// Finds what would be lost or fail in a migration of this host, and how Panal differs for its objects.
#pragma once
#include "cli/migrate/node/survey.h"
#include "cli/migrate/report.h"

namespace panal::cli::migrate {

// It changes nothing.
Result<Report> examine(const Host& host, const Layout& layout, const Inventory& inventory,
                       const Options& options);

}  // namespace panal::cli::migrate

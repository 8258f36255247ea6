// Finds what would be lost or fail in a migration of Docker's objects, and how Panal differs for them.
#pragma once
#include "migration/layout.h"
#include "migration/report.h"

namespace panal::migration {

// It changes nothing.
Result<Report> examine(const Host& host, const Layout& layout, const Inventory& inventory,
                       const Options& options);

}  // namespace panal::migration

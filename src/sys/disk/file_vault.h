// Vault on a file of the folder whose files it seals: `keys.json` has the keys, or one sealed text of them.
#pragma once
#include "io/durable_files.h"
#include "io/vault.h"

namespace panal {

std::unique_ptr<Vault> open_vault(std::shared_ptr<DurableFiles> files, const std::string& dir);
std::unique_ptr<Vault> open_vault(const std::string& dir);

}  // namespace panal

// Implements Vault with the file `keys.json`, in the directory whose files it encrypts. With autolock, the
// file's content is encrypted with the unlock key.
//
// A seal encrypts the records of one file. Its name is stored in that file and contains the ID of its key.
#pragma once
#include "io/durable_files.h"
#include "io/vault.h"

namespace panal {

// Neither function does I/O. Vault::open() reads `keys.json`, or creates it with a new key.
std::unique_ptr<Vault> open_vault(std::shared_ptr<DurableFiles> files, const std::string& dir);
std::unique_ptr<Vault> open_vault(const std::string& dir);

}  // namespace panal

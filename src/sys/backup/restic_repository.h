// Composes the files of a new restic repository, in the format of restic's design document.
//
// `restic init` tunes its key derivation to take half a second, which every later command then spends. That
// protects a password that a person has chosen. Panal's are random, so this key is cheap to derive.
#pragma once
#include <cstdint>
#include <string>

#include "base/result.h"
#include "io/backup_host.h"

namespace panal {

Result<NewRepository> make_restic_repository(const std::string& random_password);

// Bit N is the coefficient of x^N in a polynomial over GF(2). Its degree must be below 63.
bool is_irreducible_polynomial(uint64_t polynomial);

}  // namespace panal

// Converts a registry's error to the one that dockerd reports for a pull, because clients match on its text.
#pragma once
#include "image/registry_auth.h"
#include "model/image.h"

namespace panal {

Error to_pull_error(const ImageRef& ref, Error error, const RegistryAuth& auth);

}  // namespace panal

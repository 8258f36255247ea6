#include "engine/images/pull_error.h"

#include "engine/images/registry/request.h"
#include "image/registry_responses.h"

namespace panal {

Error to_pull_error(const ImageRef& ref, Error error, const RegistryAuth& auth) {
  if (error.is(kManifestUnknown))
    error = wrap("manifest for " + ref.familiar() + " not found", std::move(error));
  else if (error.is(kRepositoryUnknown))
    error = wrap("repository " + ref.familiar_name() + " not found", std::move(error));
  else if (error.is(kRegistryDenied) || (error.is(kRegistryUnauthorized) && auth.empty()))
    error = {Code::kNotFound,
             "pull access denied for " + ref.familiar_name() +
                 ", repository does not exist or may require 'docker login': " + error.message};
  // A 401 would make the CLI prompt for a password and retry, so dockerd responds with 500.
  if (error.code == Code::kUnauthorized || error.code == Code::kForbidden) error.code = Code::kInternal;
  return error;
}

}  // namespace panal

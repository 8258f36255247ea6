// Blobs that come as a stream, from another node or a build's client.
#pragma once
#include <string>

#include "io/layer_store.h"

namespace panal {

/// Into the content store, unless it is another one than `digest` says. `from`: who sends it, for the error.
Task<Result<>> ingest_blob(LayerStore& layers, Source data, std::string digest, std::string sender);

}  // namespace panal

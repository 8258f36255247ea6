// Stores a blob that another node or a build client streams to this node. The blob enters the content store
// only if it matches its digest.
#pragma once
#include <string>

#include "io/layer_store.h"

namespace panal {

// `sender` names the origin in the error message. Returns kSkip if the store has the file that this call has
// hashed, and kVerify if another operation has stored the blob first.
Task<Result<BlobVerification>> ingest_blob(LayerStore& layers, Source data, std::string digest,
                                           std::string sender);

}  // namespace panal

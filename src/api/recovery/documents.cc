#include "api/recovery/documents.h"

#include "api/body.h"
#include "recovery/backups.h"
#include "recovery/document_repair.h"

namespace panal {

static Task<Result<>> handle_export_document(ApiDeps& deps, Call& call) {
  ObjectStore& objects = deps.backups->context().objects;
  CO_TRYV(co_await objects.catch_up());
  CO_TRY(std::string text, export_unreadable_document(objects.table(), call.arg()));
  co_return co_await call.reply(200, std::move(text), "application/octet-stream");
}

static Task<Result<>> replace_document(ApiDeps& deps, std::string name, std::optional<std::string> text) {
  ObjectStore& objects = deps.backups->context().objects;
  CO_TRYV(co_await objects.catch_up());
  co_return co_await objects.edit_all(
      [&](ObjectEdit& edit) { return replace_unreadable_document(edit, name, text); });
}

static Task<Result<>> handle_repair_document(ApiDeps& deps, Call& call) {
  CO_TRY(const Json document, co_await read_json_body(call));
  co_return co_await replace_document(deps, call.arg(), dump(document));
}

void add_document_routes(Api& api) {
  api.route("POST", "/panal/documents/{}/export", Access::kAdmin, handle_export_document);
  api.route("PUT", "/panal/documents/{}", Access::kAdmin, handle_repair_document);
  api.route("DELETE", "/panal/documents/{}", Access::kAdmin,
            [](ApiDeps& deps, Call& call) { return replace_document(deps, call.arg(), std::nullopt); });
}

}  // namespace panal

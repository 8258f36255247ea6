#include "api/recovery/projects.h"

#include <algorithm>

#include "api/body.h"
#include "api/cluster/service_image.h"
#include "recovery/backups.h"
#include "recovery/node/set_aside.h"
#include "recovery/project/commands.h"

namespace panal {
namespace project_restore {

static Task<Result<>> reply_with_status(Call& call, const State& state) {
  CO_TRY(const Status status, describe(state));
  co_return co_await call.reply(200, encode_json(status));
}

// The leader loads the images that the backup has.
static Task<Result<>> check_service_images(ApiDeps& deps, const State& state) {
  for (const RecordedSpec& recorded : state.goal().services) {
    const std::string& image = recorded.spec.task.container.image;
    if (state.position.is_undo || std::ranges::count(state.images, image, &BackupItem::name) == 0)
      CO_TRYV(co_await check_image_exists(deps, recorded.spec.name, image, recorded.registry_auth));
  }
  co_return Result<>{};
}

static Task<Result<>> handle_status(ApiDeps& deps, Call& call) {
  ObjectStore& objects = deps.backups->context().objects;
  CO_TRYV(co_await objects.catch_up());
  CO_TRY(const State state, read_state(ObjectEdit(objects.table()), call.arg()));
  co_return co_await reply_with_status(call, state);
}

static Task<Result<>> handle_restore(ApiDeps& deps, Call& call) {
  const BackupContext& context = deps.backups->context();
  CO_TRY(auto request, co_await read_body_as<Request>(call));
  CO_TRY(const State state,
         co_await prepare_restore(context, call.arg(), std::move(request), call.cancel_on_disconnect()));
  CO_TRYV(co_await check_service_images(deps, state));
  if (!call.request().flag("dry-run")) CO_TRYV(co_await begin_restore(context, state));
  co_return co_await reply_with_status(call, state);
}

static Task<Result<>> handle_undo(ApiDeps& deps, Call& call) {
  const BackupContext& context = deps.backups->context();
  CO_TRY(const State state, co_await prepare_undo(context, call.arg()));
  if (state.position.step == Step::kPrepare) CO_TRYV(co_await check_service_images(deps, state));
  if (!call.request().flag("dry-run")) CO_TRYV(co_await begin_undo(context, state.project, state.stamp));
  co_return co_await reply_with_status(call, state);
}

static Task<Result<>> handle_list_set_aside(ApiDeps& deps, Call& call) {
  CO_TRY(const auto mounts, co_await list_set_aside(deps.backups->context().engine));
  co_return co_await call.reply(200, encode_json(mounts));
}

static Task<Result<>> handle_remove_set_aside(ApiDeps& deps, Call& call) {
  return remove_set_aside(deps.backups->context().engine, call.arg(), call.request().param("id"));
}

}  // namespace project_restore

void add_project_restore_routes(Api& api) {
  api.route("GET", "/panal/backups/projects/{}", Access::kAdmin, project_restore::handle_status);
  api.route("POST", "/panal/backups/projects/{}/restore", Access::kAdmin, project_restore::handle_restore);
  api.route("POST", "/panal/backups/projects/{}/undo", Access::kAdmin, project_restore::handle_undo);
  api.route("GET", "/panal/backups/set-aside", Access::kAdmin, project_restore::handle_list_set_aside);
  api.route("DELETE", "/panal/backups/set-aside/{}", Access::kAdmin,
            project_restore::handle_remove_set_aside);
}

}  // namespace panal

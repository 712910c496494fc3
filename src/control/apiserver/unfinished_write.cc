#include "control/apiserver/unfinished_write.h"

#include "control/apiserver/render.h"
#include "control/registry/messages.h"
#include "lib/base/log.h"

namespace skerry::apiserver {
namespace {

Result<int> send_written(const Result<api::Response>& response, const UnfinishedWrite& of,
                         http::ResponseWriter& writer) try {
  if (!response) return response.error();
  Rendered rendered = TRY(render(*response, of.row.get(), of.form, {}, {}));
  writer.send(response->code, rendered.content_type, std::move(rendered.parts));
  return response->code;
} catch (const std::exception& e) {
  LOG_ERROR("apiserver", "cannot answer a write: " << e.what());
  return registry::internal_error_of(e);
}

}  // namespace

void finish_write(UnfinishedWrite unfinished, http::ResponseWriter& writer, std::function<void(int code)> answered) {
  // The response is destroyed last, because the server may stop as soon as it is.
  struct Waiting {
    std::unique_ptr<http::DeferredResponse> response;
    UnfinishedWrite unfinished;
    std::function<void(int code)> answered;
  };
  registry::DecidedWrite write = std::move(*unfinished.write);
  auto waiting = std::make_shared<Waiting>(Waiting{writer.defer(), std::move(unfinished), std::move(answered)});
  std::move(write).commit([waiting = std::move(waiting)](const std::optional<Result<api::Response>>& result) {
    http::DeferredResponse& response = *waiting->response;
    if (!result) return response.handle_again();
    const Result<int> code = send_written(*result, waiting->unfinished, response.writer());
    if (!code && !response.writer().answered()) send_error(response.request(), response.writer(), code.error());
    waiting->answered(code ? *code : code.error().http_code());
  });
}

}  // namespace skerry::apiserver

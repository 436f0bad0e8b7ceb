/// Records an HTTP request of the admin API or the console when it is answered.
#pragma once

#include "runtime/audit/record.hpp"
#include "runtime/http/exchange.hpp"

#include <memory>

namespace dunlin::audit {

/// Returns an exchange that adds exactly one record: before its answer leaves, or when it is
/// dropped. It fills in the request id, source, user agent, status and sizes, and sends the id as
/// `X-Request-Id`. The statuses 401 and 403 make a denial. A null sink returns `inner`.
http::exchange_ptr recorded(http::exchange_ptr inner, std::shared_ptr<sink> to, record begun);

/// Cancels the record of a request that another service will record, and returns the inner
/// exchange.
http::exchange_ptr unrecorded(const http::exchange_ptr& exchange);

/// Returns the record, which the handler may complete until it answers. Null: there is none.
record* record_of(const http::exchange_ptr& exchange);

/// Copies from a JSON request the members that say what is done to what, such as `action` and
/// `bucket`. Only known names are copied, so a new secret member cannot get into a record.
void describe_order(record& into, std::string_view json);

}  // namespace dunlin::audit

/// ACCEPTED CONNECTION: the serving end of a bulk connection. It hands each request to the handler
/// as soon as it has arrived, and sends the answers in the order in which they become ready.
#pragma once

#include "runtime/links/bulk/bulk_connection.hpp"
#include "runtime/links/doorkeeper.hpp"

#include <mutex>

namespace dunlin::links {

/// What the accepted connections of a port share.
struct bulk_service {
  bulk_service(bulk_port::handler handler, const bulk_limits& limits)
      : requests(std::move(handler)), served(limits.served), answers(limits.answers) {}

  const bulk_port::handler requests;
  std::mutex guard;  // of the budgets
  bulk_budget served, answers;
};

class accepted_connection final : public bulk_connection {
public:
  accepted_connection(const tls_bulk_options& options, std::shared_ptr<sockets::io_threads> threads,
                      sockets::byte_stream_ptr stream, node_id peer, doorkeeper::place place,
                      std::shared_ptr<bulk_service> service);

private:
  class promise;

  void on_frame(bulk_frame frame) override;
  clock::time_point review(clock::time_point now) override;
  void serve(bulk_frame request);
  void answer(bulk_frame reply);
  std::shared_ptr<void> reserve(bulk_budget& budget, std::size_t bytes, bool is_alone);

  const node_id peer_;
  const doorkeeper::place place_;
  const std::shared_ptr<bulk_service> service_;
  std::size_t unanswered_ = 0;
  clock::time_point answered_at_{};
};

}  // namespace dunlin::links

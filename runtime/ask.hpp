/// ASK: a request between actors whose timeout ends with its answer. CAF 0.17 keeps it otherwise,
/// and with it the actor that asked, until it is due: memory that grows with the rate of requests.
#pragma once

#include <caf/actor_clock.hpp>
#include <caf/detail/type_list.hpp>
#include <caf/detail/type_traits.hpp>
#include <caf/error.hpp>

#include <caf/behavior.hpp>
#include <caf/duration.hpp>
#include <caf/response_type.hpp>
#include <caf/scheduled_actor.hpp>
#include <type_traits>
#include <utility>

namespace dunlin {

/// Does the work of a CAF behavior with two handlers, and compiles to a fraction of its code.
template <class Answer, class Done, class Failed>
class answer_handler final : public caf::detail::behavior_impl {
public:
  answer_handler(caf::scheduled_actor* self, caf::message_id id, Done&& done, Failed&& failed)
      : self_(self), id_(id), done_(std::move(done)), failed_(std::move(failed)) {}

  caf::match_case::result invoke(caf::detail::invoke_result_visitor& result,
                                 caf::type_erased_tuple& mail) override {
    const bool answered = mail.match_elements<Answer>();
    if (!answered && !mail.match_elements<caf::error>()) return caf::match_case::no_match;
    self_->clock().cancel_request_timeout(self_, id_);
    if (answered) {
      done_(mail.get_as<Answer>(0));
    } else {
      auto why = mail.get_as<caf::error>(0);
      failed_(why);
    }
    result(caf::unit);
    return caf::match_case::match;
  }

private:
  caf::scheduled_actor* self_;
  caf::message_id id_;
  Done done_;
  Failed failed_;
};

/// As self->request(to, timeout, what).then(done, failed).
template <class Handle, class Timeout, class Request, class Done, class Failed>
void ask(caf::scheduled_actor* self, const Handle& to, Timeout timeout, Request&& what, Done done,
         Failed failed) {
  using arguments = typename caf::detail::get_callable_trait<Done>::arg_types;
  using answer_type = std::decay_t<typename caf::detail::tl_head<arguments>::type>;
  // This fails to compile unless the actor takes the request, and `done` takes its answer.
  caf::detail::type_checker<
      caf::response_type_t<typename Handle::signatures, std::decay_t<Request>>, Done>::check();
  const auto request = self->new_request_id(caf::message_priority::normal);
  const auto id = request.response_id();
  if (to) {
    to->eq_impl(request, self->ctrl(), self->context(), std::forward<Request>(what));
    self->request_response_timeout(caf::duration(timeout), request);
  } else {
    self->eq_impl(id, self->ctrl(), self->context(), caf::make_error(caf::sec::invalid_argument));
  }
  caf::behavior::impl_ptr handler(
      new answer_handler<answer_type, Done, Failed>(self, id, std::move(done), std::move(failed)),
      false);
  self->add_multiplexed_response_handler(id, caf::behavior(std::move(handler)));
}

/// The timeout of a request that was never sent wakes an actor of any type.
template <class Wake>
void call_later(caf::scheduled_actor* self, std::chrono::milliseconds span, Wake wake) {
  const auto request = self->new_request_id(caf::message_priority::normal);
  self->request_response_timeout(caf::duration(span), request);
  self->add_multiplexed_response_handler(request.response_id(),
                                         caf::behavior([wake](const caf::error&) { wake(); }));
}

}  // namespace dunlin

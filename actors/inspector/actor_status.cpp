// GetActorStatus for any actor. Only an actor's own turn may read its mailbox. CAF answers the
// system message "info" for every actor, and a companion receives a reply on its sender's thread.
// So a companion sends that message, and reads the actor's state while the actor replies.
#include "actors/inspector/mail_words.hpp"
#include "actors/inspector/named_actor.hpp"
#include "runtime/scheduling/turn_meter.hpp"

#include <caf/actor_companion.hpp>
#include <caf/actor_system.hpp>

namespace dunlin::inspection {

namespace {

using any_status_actor =
    caf::typed_actor<caf::replies_to<v1::GetActorStatus>::with<v1::ActorStatus>>;

constexpr int next_messages_max = 8;

/// CAF keeps this member protected.
struct awaited_replies : caf::scheduled_actor {
  static std::size_t of(const caf::scheduled_actor& actor) {
    return (actor.*&awaited_replies::multiplexed_responses_).size();
  }
};

/// Must run in a turn of the actor.
v1::ActorStatus status_in_turn(caf::scheduled_actor& actor, caf::actor_clock::time_point asked) {
  v1::ActorStatus status;
  if (actor.name() != std::string_view{"scheduled_actor"}) status.set_kind(actor.name());
  status.set_own_thread(actor.getf(caf::abstract_actor::is_detached_flag));
  status.set_messages_waiting(actor.mailbox().size());
  actor.get_normal_queue().peek_all([&](const caf::mailbox_element& mail) {
    if (status.next_messages_size() == next_messages_max) return;
    const auto event = describe(mail);
    status.add_next_messages(event ? event->what() : "internal");
  });
  status.set_replies_awaited(awaited_replies::of(actor));
  status.set_waited_us(
      static_cast<std::uint64_t>((actor.clock().now() - asked) / std::chrono::microseconds{1}));
  status.set_cpu_us(scheduling::cpu_time_of(actor) / std::chrono::microseconds{1});
  return status;
}

/// The companion serves one question, and ends with it.
caf::strong_actor_ptr spawn_status_companion(const question& it, caf::scheduled_actor* actor) {
  auto made = caf::actor_cast<caf::strong_actor_ptr>(
      it.self->system().spawn<caf::actor_companion, caf::hidden>());
  auto* companion = static_cast<caf::actor_companion*>(made->get());
  companion->on_enqueue([companion, actor, to = it.to,
                         asker = caf::strong_actor_ptr{it.self->ctrl()},
                         asked = it.self->clock().now()](caf::mailbox_element_ptr mail) {
    if (mail->mid.is_request())
      return to->enqueue(
          companion->ctrl(), mail->mid.with_high_priority(),
          caf::make_message(caf::sys_atom::value, caf::get_atom::value, std::string{"info"}),
          nullptr);
    const auto has_ended = mail->content().match_elements<caf::error>();
    asker->enqueue(to, mail->mid.with_normal_priority(),
                   has_ended ? mail->move_content_to_message()
                             : caf::make_message(status_in_turn(*actor, asked)),
                   nullptr);
  });
  return made;
}

void ask_actor_status(const question& it) {
  auto* actor = dynamic_cast<caf::scheduled_actor*>(it.to->get());
  if (!actor) return it.failed(make_error(ec::unsupported, "this actor has no mailbox to report"));
  ask(
      it.self, caf::actor_cast<any_status_actor>(spawn_status_companion(it, actor)), ask_timeout,
      v1::GetActorStatus{}, [done = it.done](const v1::ActorStatus& status) { done(&status); },
      it.failed);
}

}  // namespace

std::shared_ptr<const message_table> common_messages() {
  static const auto table =
      std::make_shared<const message_table>(message_table{{"GetActorStatus", ask_actor_status}});
  return table;
}

}  // namespace dunlin::inspection

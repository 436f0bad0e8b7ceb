// MQTT 3.1.1 at QoS 1, through libmosquitto.
#include "runtime/outlets/session.hpp"

#include <mosquitto.h>

#include <mutex>
#include <system_error>

namespace dunlin::outlets {
namespace {

class mqtt_session final : public session {
public:
  explicit mqtt_session(const session_setup& with) : with_(with) {
    if (!client_) throw std::runtime_error("libmosquitto cannot make a client");
    const auto& target = with.target;
    mosquitto_int_option(get(), MOSQ_OPT_TCP_NODELAY, 1);
    if (!target.user.empty())
      check(mosquitto_username_pw_set(get(), target.user.c_str(), with.secret.c_str()));
    if (target.secure && mosquitto_tls_set(get(), with.authorities().c_str(), nullptr, nullptr,
                                           nullptr, nullptr) != MOSQ_ERR_SUCCESS)
      throw std::runtime_error(with.authorities() + " cannot be read");
    mosquitto_connect_callback_set(get(), [](mosquitto*, void* self, int code) {
      static_cast<mqtt_session*>(self)->greeting_ = code;
    });
    mosquitto_publish_callback_set(get(), [](mosquitto*, void* self, int id) {
      auto& own = *static_cast<mqtt_session*>(self);
      if (const auto sent = own.tags_.extract(id)) own.with_.settle(sent.mapped(), {});
    });
    int code = MOSQ_ERR_NO_CONN;
    for (const auto& host : with.hosts())
      if (code != MOSQ_ERR_SUCCESS)
        code = mosquitto_connect_async(get(), host.c_str(), target.at.port, heartbeat_seconds);
    check(code);
  }

  void send(std::uint64_t tag, const message& what) override { unsent_.emplace(tag, what); }

  void serve() override {
    while (greeting_ == 0 && !unsent_.empty()) {
      const auto one = unsent_.extract(unsent_.begin());
      const auto& what = one.mapped();
      int id = 0;
      check(mosquitto_publish(get(), &id, what.topic.c_str(), static_cast<int>(what.body.size()),
                              what.body.data(), 1, false));
      tags_[id] = one.key();
    }
    with_.wait_for(mosquitto_socket(get()), mosquitto_want_write(get()));
    check(mosquitto_loop_read(get(), 1));
    check(mosquitto_loop_write(get(), 1));
    check(mosquitto_loop_misc(get()));
  }

private:
  mosquitto* get() const { return client_.get(); }

  void check(int code) const {
    if (greeting_ > 0) throw std::runtime_error(mosquitto_connack_string(*greeting_));
    if (code == MOSQ_ERR_ERRNO) throw std::system_error(errno, std::generic_category());
    if (code != MOSQ_ERR_SUCCESS) throw std::runtime_error(mosquitto_strerror(code));
  }

  const session_setup& with_;
  std::optional<int> greeting_;  ///< the code of CONNACK
  std::map<std::uint64_t, message> unsent_;
  std::map<int, std::uint64_t> tags_;
  owned<mosquitto, mosquitto_destroy> client_{mosquitto_new(nullptr, true, this)};
};

}  // namespace

std::unique_ptr<session> open_mqtt(const session_setup& with) {
  static std::once_flag prepared;
  std::call_once(prepared, mosquitto_lib_init);
  return std::make_unique<mqtt_session>(with);
}

}  // namespace dunlin::outlets

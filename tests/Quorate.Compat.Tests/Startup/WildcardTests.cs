namespace Quorate.Compat.Tests.Startup;

/// <summary>A wildcard address listens on both IP versions, but never fails for lack of IPv6.</summary>
public sealed class WildcardTests
{
    private const string Wildcards = "--listen-client-urls http://0.0.0.0:2379 --listen-peer-urls http://0.0.0.0:2380";

    // Prints the local addresses of all listeners.
    private const string ListPorts = "ss -Hltn | awk '{ print $4 }' | LC_ALL=C sort | xargs";

    [TheoryNeeding(Needs.Etcd, Needs.Namespaces, Needs.IPv6)]
    [InlineData("0.0.0.0")]
    [InlineData("[::]")]
    public async Task Every_port_serves_both_ip_versions(string host) => Assert.Equal(
        "127.0.0.1 serves\n[::1] serves",
        await Sandbox.RunAsync($$"""
            start {{Sandbox.Serve}} --listen-client-urls 'http://{{host}}:2379' \
              --listen-peer-urls 'http://{{host}}:2380' --listen-metrics-urls 'http://{{host}}:2381'
            for host in 127.0.0.1 '[::1]'; do
              etcdctl --endpoints "http://$host:2379" put key value >/dev/null
              bash -c "for port in 2380 2381; do : >/dev/tcp/$(echo "$host" | tr -d '[]')/\$port || exit; done"
              echo "$host serves"
            done
            """));

    [TheoryNeeding(Needs.Etcd, Needs.Namespaces, Needs.IPv6)]
    [InlineData("--listen-client-urls 'http://0.0.0.0:2379,http://[::1]:2379'", "[::1]:2379 [::]:2380")]
    [InlineData("--listen-peer-urls 'http://0.0.0.0:2380,http://[::1]:2380'", "[::1]:2380 [::]:2379")]
    [InlineData("--listen-metrics-urls 'http://[::1]:2379'", "[::1]:2379 [::]:2380")]
    public async Task Ipv6_address_on_the_same_port_has_priority(string flags, string expected) => Assert.Equal(
        $"0.0.0.0:2379 0.0.0.0:2380 {expected}",
        await Sandbox.RunAsync($"start {Sandbox.Serve} {Wildcards} {flags}; {ListPorts}; grep 'only IPv4' log"));

    [FactNeeding(Needs.Etcd, Needs.Namespaces, Needs.IPv6)]
    public async Task Node_starts_with_a_warning_if_another_process_has_the_ipv6_side() => Assert.Equal(
        "Port 2379 accepts only IPv4\nPort 2380 accepts only IPv4",
        await Sandbox.RunAsync($$"""
            etcd --data-dir other --listen-client-urls 'http://[::1]:2379' --advertise-client-urls 'http://[::1]:2379' \
              --listen-peer-urls 'http://[::1]:2380' >other.log 2>&1 & other=$!
            trap 'kill -9 $other $pid 2>/dev/null || :; reap' EXIT
            until ss -ltn | grep -q :2379; do kill -0 $other; sleep 0.1; done
            start {{Sandbox.Serve}} {{Wildcards}}; stop
            grep -o 'Port .* accepts only IPv4' log
            """));

    // A call to a local address comes from that address. The second name has the addresses of a proxy.
    [TheoryNeeding(Needs.Etcd, Needs.Namespaces, Needs.IPv6)]
    [InlineData("192.0.2.1")]
    [InlineData("[2001:db8::1]")]
    public async Task Admin_calls_may_come_from_both_addresses_of_a_member_but_not_from_its_proxy(string peer) =>
        Assert.Equal("192.0.2.1 allowed\n[2001:db8::1] allowed", await Sandbox.RunAsync($$"""
            for i in 1 2; do
              ip addr add 192.0.2.$i dev lo; ip addr add 2001:db8::$i dev lo nodad
              printf '%s\n' "192.0.2.$i host$i" "2001:db8::$i host$i" >>hosts
            done
            start {{Sandbox.Serve}} {{Wildcards}} --initial-advertise-peer-urls 'http://{{peer}}:2380' \
              --advertise-client-urls http://host1:2379,http://host2:2379
            until etcdctl member list | grep -q host2; do kill -0 $pid; done
            for host in 192.0.2.1 '[2001:db8::1]' 192.0.2.2 '[2001:db8::2]'; do
              "$QUORATE_CALLED_AS" top --endpoints "$host:2379" >out 2>&1 && echo "$host allowed" ||
                grep -q 'only from loopback' out || cat out
            done
            """));

    [FactNeeding(Needs.Etcd, Needs.Namespaces)]
    public async Task Node_without_ipv6_listens_on_ipv4() => Assert.Equal(
        "0.0.0.0:2379 0.0.0.0:2380",
        await Sandbox.RunAsync($"""
            start env DOTNET_SYSTEM_NET_DISABLEIPV6=1 {Sandbox.Serve} {Wildcards}
            {ListPorts}; grep 'only IPv4' log
            """));
}

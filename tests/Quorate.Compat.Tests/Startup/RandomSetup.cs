using System.Text.RegularExpressions;

namespace Quorate.Compat.Tests.Startup;

/// <summary>Settings that start a single etcd, written as random forms of flags, variables or a config file.</summary>
internal sealed class RandomSetup
{
    // A setup has one entry of each group. Consecutive seeds cycle through the entries, so a short range covers all.
    private static readonly string[][] Groups =
    [
        [
            "", "listen-client-urls=http://0.0.0.0:2379 advertise-client-urls=http://0.0.0.0:2379",
            "listen-client-urls=http://0.0.0.0:2379,http://0.0.0.0:4001 advertise-client-urls=http://etcd_1:2379",
            "listen-client-urls=http://[::]:2379 advertise-client-urls=http://[::]:2379",
            "listen-client-urls=http://localhost:2379 advertise-client-urls=http://a:1,http://a:1,https://b..c:2",
            "listen-client-urls=http://127.0.0.1:2379,unix://socket:0 advertise-client-urls=unix://socket:0",
            "listen-metrics-urls=http://0.0.0.0:2381 cors=* host-whitelist=*",
        ],
        [
            "", "name=n1 listen-peer-urls=http://0.0.0.0:2380",
            "initial-advertise-peer-urls=http://0.0.0.0:2380 initial-cluster=default=http://0.0.0.0:2380",
            "name=n2 initial-advertise-peer-urls=http://this-host:2380 initial-cluster=n2=http://127.0.0.1:2380",
            "name=n3 initial-cluster=default=http://localhost:2380 initial-cluster-state=new",
            "name=n.4 initial-advertise-peer-urls=http://10.1.2.3:2380 initial-cluster=n.4=http://10.1.2.3:2380,",
            "name=n5 listen-peer-urls=http://127.0.0.1:0 initial-cluster-token=",
            "name=n6 listen-peer-urls=https://0.0.0.0:2380 peer-auto-tls=true",
        ],
        ["", "data-dir=data", "data-dir=./data/ wal-dir=data/wal", "data-dir=", "data-dir=data wal-dir=fast"],
        [
            "max-request-bytes=104857600", "max-request-bytes=500 max-txn-ops=9999999999", "max-txn-ops=0",
            "snapshot-count=18446744073709551615", "snapshot-count=1 quota-backend-bytes=-1",
            "quota-backend-bytes=0x200000000 max-concurrent-streams=4294967295", "bcrypt-cost=99 auth-token-ttl=0",
            "quota-backend-bytes=9223372036854775807 auth-token-ttl=9999999999 auth-token=simple",
            "force-new-cluster=true", "cert-file=none.crt key-file=none.key",
            "client-cert-auth=false cert-file= cipher-suites=TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305",
        ],
        [
            "heartbeat-interval=1 election-timeout=5", "heartbeat-interval=20 election-timeout=100",
            "grpc-keepalive-interval=500000000ns grpc-keepalive-timeout=-1ns",
            "grpc-keepalive-interval=9000000000000000000ns grpc-keepalive-timeout=9000000000000000000ns",
            "experimental-watch-progress-notify-interval=9000000000000000000ns", "auto-compaction-mode=revision",
            "auto-compaction-mode=revision auto-compaction-retention=5m",
            "auto-compaction-mode=periodic auto-compaction-retention=1.5h",
            "auto-compaction-mode= auto-compaction-retention=0",
        ],
        [
            "logger=zap log-level=warn log-outputs=stdout", "debug=true enable-pprof=true metrics=extensive",
            "enable-v2=true proxy=off discovery= discovery-fallback=proxy", "pre-vote=true max-wals=0",
            "strict-reconfig-check=false unsafe-no-fsync=true", "peer-election-timeout=100 snapshot=true v=2",
            "logger=zap log-level=dpanic",
        ],
    ];

    private readonly Random _random;
    private readonly List<string> _variables = ["ETCD_VER=v3", "ETCD_PORT=tcp://10.0.0.1:2379"];
    private readonly List<string> _flags = [];
    private readonly string _file = "";

    public RandomSetup(int seed)
    {
        _random = new Random(seed);
        string[][] settings =
        [
            .. Groups.SelectMany(group => group[seed % group.Length].Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .Select(static setting => setting.Split('=', 2)).OrderBy(_ => _random.Next()),
        ];
        if (_random.Next(3) == 0)
        {
            _file = WriteFile(settings);
            settings = [["config-file", "data/config"]];
        }

        Array.ForEach(settings, setting => Add(setting[0], setting[1]));
    }

    /// <summary>A script that starts a server twice, and prints a stored key, its name and its directory.</summary>
    public string ScriptFor(string server)
    {
        var start = $"start env {Join(_variables)} {server} {Join(_flags)}";
        return $"""
            mkdir -m 700 data; printf %s {Sandbox.Quote(_file)} >data/config
            {start}; etcdctl put a stored; stop
            {start}; etcdctl get a; etcdctl member list | cut -d, -f3
            for path in */member */identity; do [ ! -e $path ] || dirname $path; done | sed 's/quorate$/etcd/'
            ls data/config
            """;

        static string Join(List<string> words) => string.Join(' ', words.Select(Sandbox.Quote));
    }

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private void Add(string name, string value)
    {
        var text = value == "true" ? Pick("1", "T", "TRUE") : value == "false" ? Pick("False", "0", "f") : value;
        if (_random.Next(3) == 0)
        {
            _variables.Add($"ETCD_{name.ToUpperInvariant().Replace('-', '_')}={text}");
            return;
        }

        var flag = Pick("-", "--") + name;
        if (_random.Next(3) == 0)
        {
            _flags.Insert(0, $"{flag}={(name is "name" or "data-dir" ? "earlier" : text)}");
        }

        var isJoined = value == "false" || name is "v" or "peer-election-timeout" || _random.Next(2) == 0;
        _flags.AddRange(isJoined ? [$"{flag}={text}"] : value == "true" ? [flag] : [flag, text]);
    }

    private string WriteFile(string[][] settings)
    {
        var isJson = _random.Next(3) == 0;
        List<string> lines =
        [
            .. settings.Select(setting => setting[0] == "peer-auto-tls"
                ? Line("peer-transport-security", """{"auto-tls": true, "peer-client-cert-auth": false}""")
                : Line(setting[0], Format(setting[0], setting[1]))),
            Line(Pick("hearbeat-interval", "owner", "log_level"), "1"),
        ];
        lines.Add(Pick([.. lines]));
        return isJson
            ? $"{{\n\t{string.Join(",\n\t", lines)}\n}}"
            : Pick("", "---\n", "\uFEFF# etcd\n") + string.Join(Pick("\n", "\r\n", " # note\n\n"), lines)
                + Pick("", "\n...\n", "\n---\nname: other\n");

        string Line(string key, string value) =>
            isJson ? $"\"{key}\":{value}" : $"{Pick(key, key, key.ToUpperInvariant())}: {value}";

        string Format(string key, string value) =>
            key is "log-outputs" or "cipher-suites" ? $"[\"{value}\"]"
            : value is "true" or "false" ? (isJson ? value : value == "true" ? Pick("yes", "True") : Pick("off", "no"))
            : key != "auto-compaction-retention" && Regex.Match(value, @"^(-?[\dx]+)(ns)?$") is { Success: true } number
                ? number.Groups[1].Value
            : isJson || _random.Next(2) == 0 ? $"\"{value}\""
            : $"'{value}'";
    }
}

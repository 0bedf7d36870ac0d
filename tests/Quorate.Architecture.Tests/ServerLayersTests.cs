using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>
/// The server implements identity, permissions and operations in one place each; see
/// docs/adr/0027-one-authorization-policy.md.
/// </summary>
public sealed class ServerLayersTests
{
    private const string Server = "src/Quorate.Server";

    // The server's folders grouped by layer, lowest layer first.
    private static readonly string[][] Layers =
    [
        ["Results", "Diagnostics", "Wire"],
        ["Resources", "Backup"],
        ["Options"],
        ["Transport"],
        ["Auth"],
        ["Services", "Health"],
        ["Api"],
        ["Hosting"],
    ];

    // One upward reference is allowed: options use the transport's parsers to validate URLs and TLS settings.
    [Fact]
    public void A_folder_uses_only_lower_layers() => Finding.AssertNone(FolderLayers
        .Violations(Server, Layers.SelectMany((folders, at) => folders.Select(folder => (folder, at))).ToDictionary())
        .Where(static finding => !Regex.IsMatch($"{finding}", @"Options must not use (ListenUrl|Tls\w+),")));

    [Fact]
    public void Services_depend_on_no_protocol() => AssertNone(
        @"\b(HttpContext|HttpRequest|HttpResponse|StatusCodes|ServerCallContext|RpcException)\b|AspNetCore|\bGrpc\.",
        Repository.FilesUnder(".cs", $"{Server}/Services", $"{Server}/Auth", "src/Quorate.Node/Hosting"));

    [Theory]
    [InlineData("Http", "Grpc")]
    [InlineData("Grpc", "Http")]
    public void The_grpc_and_http_apis_do_not_reference_each_other(string api, string other) =>
        AssertNone($@"\bApi\.{other}\b", Repository.FilesUnder(".cs", $"{Server}/Api/{api}"));

    // Each API that imitates another system must be removable by editing only HttpApi.cs and RouteTable.cs.
    [Fact]
    public void Compatibility_routes_are_referenced_only_where_the_api_is_assembled()
    {
        var foreign = Repository.FilesUnder(".cs", $"{Server}/Api/Http/Compat").ToList();

        Assert.NotEmpty(foreign);
        foreach (var system in foreign.GroupBy(static file => file[..(file.LastIndexOf('/') + 1)]))
        {
            AssertNone(
                $@"\b({string.Join('|', system.Select(Path.GetFileNameWithoutExtension))})\b",
                AllBut("Api/Http/HttpApi.cs", "Api/Http/RouteTable.cs").Except(system));
        }
    }

    [Fact]
    public void Only_the_authenticator_creates_caller_identities() => AssertNone(
        @"\bnew Caller\b|\bCaller\??( \w+(\(.*\))?| \w+ { get; })? =>? new\(|\b[cC]aller with\b",
        AllBut("Auth/Authenticator.cs", "Auth/Caller.cs"));

    [Fact]
    public void No_api_handler_runs_a_request_under_the_identity_of_the_node() =>
        AssertNone(@"\bCaller\.Node\b", Repository.FilesUnder(".cs", $"{Server}/Api"));

    [Fact]
    public void No_api_handler_bypasses_the_service_layer_to_access_node_state() => AssertNone(
        @"\b(IHostedMember|NodeHost|ReadView|WatchHub|ViewAsync|ViewFromAsync)\b",
        Repository.FilesUnder(".cs", $"{Server}/Api"));

    // Only the files listed below may access the store. Each either checks a privilege before it returns data, or
    // returns no data.
    [Fact]
    public void Services_reach_the_store_only_where_a_privilege_is_checked()
    {
        AssertNone(@"\b(member|Member)\.Propose\w*\(", AllBut("Services/Proposer.cs"));
        AssertNone(
            @"member\.Watches\b|\bWatchHub\b",
            AllBut("Services/Watch/WatchCalls.cs", "Services/Watch/WatchSession.cs"));
        AssertNone(@"\.OpenView\(", AllBut(
            "Auth/Authorizer.cs", "Services/Kv/ReadPipeline.cs", "Services/Kv/StoreQuota.cs",
            "Services/Maintenance/HealthCalls.cs"));
    }

    // Join requests are not checked here: a node sends them on its own behalf, so there is no caller to forward.
    [Fact]
    public void Calls_to_other_nodes_carry_the_original_caller()
    {
        var forwarders = Repository.FilesUnder(".cs", $"{Server}/Api", $"{Server}/Services")
            .Where(static file => Regex.IsMatch(Repository.Read(file), @"[oO]utgoing\.Open\(")).ToList();

        Assert.NotEmpty(forwarders);
        Assert.All(forwarders, static file => Assert.Contains(".ToForwardedHeaders()", Repository.Read(file)));
    }

    private static IEnumerable<string> AllBut(params string[] files) =>
        Repository.FilesUnder(".cs", Server).Except(files.Select(static file => $"{Server}/{file}"));

    private static void AssertNone(string pattern, IEnumerable<string> files)
    {
        var all = files.ToList();

        Assert.NotEmpty(all);
        Finding.AssertNone(Finding.InLines(
            all, line => Regex.Match(line, pattern) is { Success: true } found ? $"must not use {found.Value}" : null));
    }
}

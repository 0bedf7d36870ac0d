using System.Buffers.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Compat.Tests.Alike;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Users;

/// <summary>Sends the same random calls to both servers: as root, as users, with old tokens and anonymously.</summary>
internal sealed partial class AuthComparison(Side etcd, Side quorate, Findings findings, int seed)
{
    private const string Root = RandomAuthCalls.Root;
    private const int SessionsMax = 8;

    private static readonly Session Anonymous = new("", Etcd: null, Quorate: null);
    private static readonly Session Forged = new("", "abcdefghijklmnop.1", "abcdefghijklmnop.1");

    private readonly RandomAuthCalls _random = new(new Random(seed));
    private readonly Dictionary<string, string> _passwords = [];
    private readonly HashSet<string> _certificateOnly = [];
    private readonly List<Session> _sessions = [Forged];
    private Session? _root;
    private bool _isEnabled;
    private int _calls;

    /// <summary>
    /// Sends random calls to etcd and Quorate and compares the responses. Before and after the run, both servers have
    /// authentication off and no users or roles.
    /// </summary>
    public async Task RunAsync(int calls)
    {
        await Task.WhenAll(etcd.ClearAsync(), quorate.ClearAsync());
        while (_calls < calls && !findings.IsEnough)
        {
            if (_random.Chance(12))
            {
                var user = _random.User();
                await LogInAsync(user, _random.Chance(4) ? _random.Password(user) : PasswordOf(user));
            }
            else if (!_isEnabled ? !_random.Chance(6) : _random.Chance(3))
            {
                var session = _random.Chance(4) ? await AnyAsync() : await RootAsync();
                await AskAsync(_random.Administration(_isEnabled), session);
            }
            else
            {
                await AskAsync(_random.Data(etcd.Revision), _random.Chance(8) ? await RootAsync() : await AnyAsync());
            }
        }

        if (findings.Differences.Count == 0)
        {
            await ClearAsync();
        }
    }

    private static Metadata? HeadersOf(string? token) => token is null ? null : new() { { "token", token } };

    // Extracts the token from a login response, and replaces it with text that both servers should agree on: "simple"
    // for a random token, or a JWT's header and claims, including the auth revision but not the expiry time.
    private static (string Text, string? Token) SplitToken(string response)
    {
        if (!response.StartsWith('{'))
        {
            return (response, null);
        }

        var token = (string)JsonNode.Parse(response)!["token"]!;
        var shape = token.Split('.') is [var header, var payload, _]
            ? $"{Decode(header)} {Expiry().Replace(Decode(payload), "exp")}"
            : SimpleToken().Replace(token, "simple");
        return (response.Replace(token, shape, StringComparison.Ordinal), token);

        static string Decode(string part) => JsonNode.Parse(Base64Url.DecodeFromChars(part))!.ToJsonString();
    }

    [GeneratedRegex(@"^[A-Za-z]{16}\.\d+$")]
    private static partial Regex SimpleToken();

    [GeneratedRegex(@"""exp"":\d{10}\b")]
    private static partial Regex Expiry();

    private async Task ClearAsync()
    {
        await AskAsync(new AuthDisableRequest(), await RootAsync());
        foreach (var user in _passwords.Keys.ToArray())
        {
            await AskAsync(new AuthUserDeleteRequest { Name = user }, Anonymous);
        }

        foreach (var role in JsonNode.Parse(await etcd.AskAsync(new AuthRoleListRequest()))!["roles"]?.AsArray() ?? [])
        {
            await AskAsync(new AuthRoleDeleteRequest { Role = (string)role! }, Anonymous);
        }
    }

    private string PasswordOf(string user) => _passwords.GetValueOrDefault(user, "unknown");

    private async Task<Session> RootAsync() =>
        _isEnabled ? _root ??= await LogInAsync(Root, PasswordOf(Root)) ?? Anonymous : Anonymous;

    private async Task<Session> AnyAsync()
    {
        var session = _random.Chance(12) ? Anonymous : _random.OneOf(_sessions);
        return _random.Chance(4) || await WorksAsync(session) ? session
            : await LogInAsync(session.User, PasswordOf(session.User)) ?? session;
    }

    private async Task<bool> WorksAsync(Session session) => !_isEnabled || session.User.Length == 0
        || await AskEtcdAsync(new RangeRequest { Key = ByteString.CopyFrom(0) }, session)
            is ['{', ..] or LaterChecks.Denied;

    private async Task<Session?> LogInAsync(string user, string password)
    {
        // Real clients often attach their old token to a new login request. Quorate must ignore that token, as newer
        // etcd versions do. etcd 3.4.23 does not ignore it, so the request to etcd has no token.
        var (request, old) = (new AuthenticateRequest { Name = user, Password = password }, _random.OneOf(_sessions));
        var theirs = SplitToken(await etcd.AskAsync(request));
        var ours = SplitToken(await quorate.AskAsync(request, HeadersOf(old.Quorate)));
        _calls++;
        findings.Judge(request, theirs.Text, ours.Text);
        if (theirs.Token is null || ours.Token is null)
        {
            return null;
        }

        var session = new Session(user, theirs.Token, ours.Token);
        if (user != Root || _random.Chance(8))
        {
            _sessions.Add(session);
            _sessions.RemoveRange(0, Math.Max(0, _sessions.Count - SessionsMax));
        }

        return session;
    }

    private async Task AskAsync(IMessage request, Session session)
    {
        _calls++;
        var rejection = await new LaterChecks(probe => AskEtcdAsync(probe, session), KeysOfAsync, _certificateOnly)
            .FindAsync(request);
        var ours = await quorate.AskAsync(request, HeadersOf(session.Quorate));
        if (rejection is not null)
        {
            findings.Count(rejection.Rule);
            findings.Compare(request, rejection.Error, AuthResponses.ErrorOfWatch(ours));
            return;
        }

        var theirs = await AskEtcdAsync(AuthResponses.ForOldEtcd(request), session);
        findings.Judge(request, AuthResponses.AsLaterEtcd(request, theirs), ours);
        if (theirs.StartsWith('{') && request.Descriptor.File == AuthReflection.Descriptor)
        {
            Remember(request);
        }
    }

    // Omits the token while authentication is off: etcd 3.4.23 would reject it, whereas newer etcd versions ignore it.
    private Task<string> AskEtcdAsync(IMessage request, Session session) =>
        etcd.AskAsync(request, HeadersOf(_isEnabled ? session.Etcd : null));

    // Returns the keys of one lease, or of all leases for null. It sends no token, because etcd 3.4.23 lists the keys
    // of a lease without checking permissions.
    private async Task<ByteString[]> KeysOfAsync(long? lease)
    {
        var keys = new List<ByteString>();
        foreach (var id in lease is null ? await etcd.ReadLeasesAsync() : [lease.Value])
        {
            var response = await etcd.AskAsync(new LeaseTimeToLiveRequest { ID = id, Keys = true });
            keys.AddRange(LeaseTimeToLiveResponse.Parser.ParseJson(response).Keys);
        }

        return [.. keys];
    }

    private void Remember(IMessage request)
    {
        // Any change to users or roles invalidates a JWT, so root must log in again.
        _root = null;
        switch (request)
        {
            case AuthEnableRequest or AuthDisableRequest:
                _isEnabled = request is AuthEnableRequest;
                break;
            case AuthUserAddRequest add:
                _passwords[add.Name] = add.Password;
                if (add.Options is { NoPassword: true })
                {
                    _certificateOnly.Add(add.Name);
                }

                break;
            case AuthUserChangePasswordRequest change:
                _passwords[change.Name] = change.Password;
                break;
            case AuthUserDeleteRequest delete:
                _passwords.Remove(delete.Name);
                _certificateOnly.Remove(delete.Name);
                break;
        }
    }

    /// <summary>A logged-in user, with the tokens that etcd and Quorate issued for that login.</summary>
    private sealed record Session(string User, string? Etcd, string? Quorate);
}

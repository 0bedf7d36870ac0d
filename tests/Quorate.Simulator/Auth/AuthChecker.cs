using System.Text;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Applies the committed commands of <see cref="AuthClients"/> to a model. At each log index, every member must match
/// the model's users, roles, tokens and store revision. Comparing revisions detects a put that was wrongly allowed or
/// denied, because only permitted puts advance the model's revision.
/// </summary>
internal sealed class AuthChecker(FaultTable table)
{
    private readonly Dictionary<EntryId, (CommandHead Head, Command Command)> _seen = [];
    private readonly SortedDictionary<string, User> _users = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, SortedSet<string>> _roles = new(StringComparer.Ordinal);
    private readonly List<(UInt128 Token, string User)> _tokens = [];
    private readonly Dictionary<ulong, string> _states = [];
    private readonly List<AuthState> _history = [AuthState.Empty];
    private readonly Dictionary<ulong, ulong> _writeSlots = [];
    private ulong _authRevision = 1;
    private long _revision = 1;
    private bool _isEnabled;

    /// <summary>The model at each committed index.</summary>
    public IReadOnlyList<AuthState> History => _history;

    /// <summary>Called for each put that takes effect, with its key, its value and the auth state before it.</summary>
    public Action<string, string, AuthState>? PutApplied { get; set; }

    /// <summary>Records a command when it is first written to any disk.</summary>
    public void EntrySeen(EntryId id, ReadOnlySpan<byte> payload)
    {
        if (CommandCodec.TryRead(payload, out var command, out _) && command is AuthCommand or PutCommand)
        {
            _seen[id] = (CommandCodec.HeadOf(payload), command);
        }
    }

    /// <summary>Called for each committed entry, in order.</summary>
    public void Committed(EntryId id)
    {
        var command = _seen.Remove(id, out var entry) && IsPermitted(entry.Head, entry.Command) && IsNew(entry.Head)
            ? entry.Command
            : null;
        var isChanged = command is not null && Apply(command);
        if (isChanged)
        {
            _authRevision++;
            table.Count(FaultKind.AuthChanged);
        }

        Record(id.Index.Value, command, isChanged);
        _states[id.Index.Value] = Describe(
            (_revision, _isEnabled, _authRevision),
            _users.Select(user => (user.Key, user.Value.Created, user.Value.Password, user.Value.Roles.AsEnumerable())),
            _roles.Select(role => (role.Key, role.Value.AsEnumerable())), _tokens);
    }

    /// <summary>Checks that a member's auth state matches the model at the member's applied index.</summary>
    public void Applied(int node, ReadView view)
    {
        var auth = view.Auth;
        var actual = Describe(
            (view.Revision.Value, auth.IsEnabled, auth.Revision),
            auth.Users.Select(user =>
                (user.Name, user.CreateRevision, user.PasswordRevision, user.Roles.AsEnumerable())),
            auth.Roles.Select(role => (role.Name, role.Permissions.Select(permission => Text(permission.Key)))),
            auth.Tokens.All.Select(token => (token.Hash.Low, token.User)));
        if (_states[view.Applied.Index] is var expected && actual != expected)
        {
            throw new CheckerException("Auth", $"machine {node} has {actual} at {view.Applied}, not {expected}");
        }
    }

    private static string Text(ReadOnlyMemory<byte> key) => Encoding.Latin1.GetString(key.Span);

    private static string Describe(
        (long, bool, ulong) state, IEnumerable<(string, ulong, ulong, IEnumerable<string>)> users,
        IEnumerable<(string, IEnumerable<string>)> roles, IEnumerable<(UInt128, string)> tokens) =>
        $"{state} users {string.Concat(users.Select(u => (u.Item1, u.Item2, u.Item3, string.Join('+', u.Item4))))} "
        + $"roles {string.Concat(roles.Select(role => (role.Item1, string.Join('+', role.Item2))))} "
        + $"tokens {string.Concat(tokens)}";

    private void Record(ulong index, Command? command, bool isChanged)
    {
        var state = _history[^1];
        if (command is PutCommand put)
        {
            PutApplied?.Invoke(Text(put.Key), Text(put.Value), state);
            state = state with { Values = state.Values.SetItem(Text(put.Key), Text(put.Value)) };
        }
        else if (isChanged || _isEnabled != state.IsEnabled)
        {
            var users = _users.ToDictionary(user => user.Key, user => (user.Value.Password, PrefixesOf(user.Value)));
            state = new AuthState(_isEnabled, index, users, state.Values);
        }

        _history.Add(state);
    }

    // A write with an id is applied only if its sequence number is the highest so far in its slot.
    private bool IsNew(CommandHead head)
    {
        var latest = _writeSlots.GetValueOrDefault(head.Session);
        _writeSlots[head.Session] = Math.Max(latest, head.Request);
        return head.Session == 0 || head.Request > latest;
    }

    private string[] PrefixesOf(User user) =>
        user.Roles.Contains("root") ? [""] : [.. user.Roles.SelectMany(role => _roles[role])];

    private bool IsPermitted(CommandHead head, Command command) => !_isEnabled || command is AuthCommand.IssueToken
        || (_users.TryGetValue(head.Principal ?? "", out var user) && user.Password <= head.AuthRevision
            && user.Roles.Any(role => role == "root" || (command is PutCommand put
                && _roles[role].Any(prefix => Text(put.Key).StartsWith(prefix, StringComparison.Ordinal)))));

    // Applies a command to the model. Returns true if the command increases the auth revision.
    private bool Apply(Command command)
    {
        switch (command)
        {
            case PutCommand:
                _revision++;
                return false;
            case AuthCommand.Enable:
                _isEnabled = _users.TryGetValue("root", out var root) && root.Roles.Contains("root");
                return false;
            case AuthCommand.Disable when _isEnabled:
                _isEnabled = false;
                _tokens.Clear();
                return true;
            case AuthCommand.IssueToken issue
                when _isEnabled && _users.GetValueOrDefault(issue.User)?.Password == issue.PasswordRevision:
                _tokens.Add((issue.Hash.Low, issue.User));
                return false;
            case AuthCommand.AddUser add:
                return _users.TryAdd(add.User, new User(_authRevision + 1, _authRevision + 1, []));
            case AuthCommand.DeleteUser(var name):
                _tokens.RemoveAll(token => token.User == name);
                return _users.Remove(name);
            case AuthCommand.ChangePassword(var name, _) when _users.TryGetValue(name, out var changed):
                _tokens.RemoveAll(token => token.User == name);
                _users[name] = changed with { Password = _authRevision + 1 };
                return true;
            case AuthCommand.GrantRole(var name, var role) when _users.TryGetValue(name, out var user):
                return (role == "root" || _roles.ContainsKey(role)) && user.Roles.Add(role);
            case AuthCommand.RevokeRole(var name, var role) when _users.TryGetValue(name, out var user):
                return user.Roles.Remove(role);
            case AuthCommand.AddRole(var role):
                return _roles.TryAdd(role, []);
            case AuthCommand.DeleteRole(var role):
                _users.Values.ToList().ForEach(user => user.Roles.Remove(role));
                return _roles.Remove(role);
            case AuthCommand.GrantPermission(var role, var permission) when _roles.TryGetValue(role, out var keys):
                keys.Add(Text(permission.Key));
                return true;
            case AuthCommand.RevokePermission(var role, var key, _) when _roles.TryGetValue(role, out var keys):
                return keys.Remove(Text(key));
            default:
                return false;
        }
    }

    private sealed record User(ulong Created, ulong Password, SortedSet<string> Roles);
}

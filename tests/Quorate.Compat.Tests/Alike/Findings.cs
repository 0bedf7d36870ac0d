using Google.Protobuf;
using Quorate.Compat.Tests.Servers;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Alike;

/// <summary>Counts the responses of both servers and records their differences.</summary>
internal sealed class Findings
{
    private const int DifferencesMax = 10;

    private readonly SortedDictionary<string, int> _outcomes = new(StringComparer.Ordinal);
    private readonly List<string> _differences = [];
    private readonly HashSet<KnownDifference> _used = [];

    /// <summary>Whether there are enough differences to stop the run.</summary>
    public bool IsEnough => _differences.Count >= DifferencesMax;

    public IReadOnlyList<string> Differences => _differences;

    /// <summary>How often each kind of request was sent, and how often each error was returned.</summary>
    public IReadOnlyDictionary<string, int> Outcomes => _outcomes;

    /// <summary>Describes each known difference between etcd and Quorate that this run did not encounter.</summary>
    public IEnumerable<string> Unused => KnownDifference.All
        .Where(known => (known.EndsWith is null || EtcdPrograms.Version < known.EndsWith) && !_used.Contains(known))
        .Select(static known => known.Reason);

    /// <summary>Counts the kind of request and any error from etcd, then compares the two servers' responses.</summary>
    public void Judge(IMessage request, string etcd, string quorate)
    {
        Count(NameOf(request));
        if (!etcd.StartsWith('{'))
        {
            Count(etcd);
        }

        Compare(request, etcd, quorate);
    }

    /// <summary>Compares two responses.</summary>
    public void Compare(IMessage request, string etcd, string quorate)
    {
        if (etcd == quorate)
        {
            return;
        }

        if (KnownDifference.All.FirstOrDefault(known => known.Explains(request, etcd, quorate)) is { } known)
        {
            _used.Add(known);
            Count(quorate.StartsWith('{') ? known.Reason : quorate);
            return;
        }

        _differences.Add($"{NameOf(request)} {request}\n  etcd    {etcd}\n  quorate {quorate}");
    }

    /// <summary>Counts one occurrence of a named outcome, such as a rejection reason.</summary>
    public void Count(string outcome) => _outcomes[outcome] = _outcomes.GetValueOrDefault(outcome) + 1;

    private static string NameOf(IMessage request) => request switch
    {
        TxnRequest txn when txn.Success.Concat(txn.Failure).Any(static one => one.RequestTxn is not null) =>
            "TxnRequest with others in it",
        WatchRequest watch => $"{watch.RequestUnionCase}",
        _ => request.Descriptor.Name,
    };
}

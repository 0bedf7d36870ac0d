using System.Globalization;

namespace Quorate.Load;

/// <summary>The percentage of each kind of operation.</summary>
internal sealed class Mix
{
    /// <summary>The kinds of operation that a mix can include, with their command-line names.</summary>
    public static readonly IReadOnlyList<(string Name, OperationKind Kind)> Kinds =
    [
        ("put", OperationKind.Put), ("get", OperationKind.Get), ("txn", OperationKind.Txn),
        ("renew", OperationKind.Renew), ("grant", OperationKind.Grant),
    ];

    private readonly List<(OperationKind Kind, int Percent)> _shares;

    private Mix(List<(OperationKind Kind, int Percent)> shares) => _shares = shares;

    /// <summary>Parses <c>put=50,get=50</c>. Omitted kinds get 0, and the sum must be 100.</summary>
    public static bool TryParse(string text, out Mix mix)
    {
        mix = new Mix([]);
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries))
        {
            var (name, share) = part.Split('=') is [var left, var right] ? (left, right) : ("", "");
            if (!int.TryParse(share, NumberStyles.None, CultureInfo.InvariantCulture, out var percent)
                || Kinds.FirstOrDefault(kind => kind.Name == name) is not { Name: not null } known)
            {
                return false;
            }

            mix._shares.Add((known.Kind, percent));
        }

        return mix._shares.Sum(share => share.Percent) == 100;
    }

    /// <summary>Whether the mix includes operations of this kind.</summary>
    public bool Has(OperationKind kind) => _shares.Any(share => share.Kind == kind && share.Percent > 0);

    /// <summary>Maps a number from 0 to 99 to a kind of operation, according to the percentages.</summary>
    public OperationKind KindAt(int number)
    {
        foreach (var (kind, percent) in _shares)
        {
            if (number < percent)
            {
                return kind;
            }

            number -= percent;
        }

        return OperationKind.Get;
    }

    public override string ToString() => string.Join(
        ',', _shares.Select(share => $"{Kinds.First(kind => kind.Kind == share.Kind).Name}={share.Percent}"));
}

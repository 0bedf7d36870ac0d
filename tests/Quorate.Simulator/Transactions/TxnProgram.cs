namespace Quorate.Simulator;

/// <summary>A transaction that reads some spans and computes its writes from the results.</summary>
public sealed record TxnProgram(string Name, TxnSpan[] Reads, Action<TxnRecord> Decide)
{
    /// <summary>
    /// The keys of the bank accounts. Balances start at 0 and change only by transfers, so they always sum to 0.
    /// </summary>
    public static TxnSpan Bank { get; } = TxnSpan.Prefix("t/bank/");

    /// <summary>Reads everything, and writes nothing.</summary>
    public static TxnProgram Audit { get; } = new("audit", [TxnSpan.Prefix("t/")], static _ => { });

    /// <summary>Picks a random program. Each kind exposes an anomaly under some weaker isolation level.</summary>
    /// <param name="below">Returns a random number from 0 up to an exclusive bound.</param>
    public static TxnProgram Draw(Func<int, int> below) => below(12) switch
    {
        < 3 => Transfer(below(6), 1 + below(5), 1 + below(100)),
        < 5 => Leave(below(2)),
        < 7 => Book($"t/room{below(2)}/", below(1000)),
        < 9 => Count($"t/count/{below(2)}", 1 + below(9)),
        < 10 => Drain($"t/count/{below(2)}"),
        _ => Audit,
    };

    // Detects lost updates.
    private static TxnProgram Transfer(int account, int distance, int amount)
    {
        var (from, to) = ($"{Bank.Low}{account}", $"{Bank.Low}{(account + distance) % 6}");
        return new("transfer", [TxnSpan.Key(from), TxnSpan.Key(to)], txn =>
            txn.Puts.AddRange((from, ValueOf(txn, from) - amount), (to, ValueOf(txn, to) + amount)));
    }

    // Detects write skew. Two parties each have an "away" key. Each may set its own key only if the other's is not set.
    private static TxnProgram Leave(int who) => new("leave", [TxnSpan.Key($"t/away/{1 - who}")], txn =>
        txn.Puts.Add(($"t/away/{who}", txn.Seen.Any(static row => row.Value == 1) ? 0 : txn.Base % 2)));

    // Detects phantom reads. A room is a key prefix with one key per guest, and must never have more than two guests.
    // The transaction adds a guest if there is space, and otherwise empties the room.
    private static TxnProgram Book(string room, int guest) => new("book", [TxnSpan.Prefix(room)], txn =>
    {
        if (txn.Seen.Count() < 2)
        {
            txn.Puts.Add(($"{room}{guest}", 1));
            return;
        }

        txn.Removes.Add(TxnSpan.Prefix(room));
        txn.Adjusts.Add(("t/cleared", 1));
    });

    private static TxnProgram Count(string counter, int by) => new("count", [], txn => txn.Adjusts.Add((counter, by)));

    // Reads and removes a counter. This must conflict with concurrent increments, even though they read nothing.
    private static TxnProgram Drain(string counter) => new("drain", [TxnSpan.Key(counter)], txn =>
    {
        txn.Removes.Add(TxnSpan.Key(counter));
        txn.Adjusts.AddRange(("t/drained", ValueOf(txn, counter)), ("t/count/0", 1));
    });

    private static long ValueOf(TxnRecord txn, string key) => txn.Seen.FirstOrDefault(row => row.Key == key).Value;
}

using System.Text;
using Quorate.Mvcc;

namespace Quorate.Benchmarks;

/// <summary>Input data for the benchmarks.</summary>
internal static class Inputs
{
    public static readonly IApplySink NoSink = new DeafSink();

    /// <summary>Keys with a shared prefix and unordered suffixes.</summary>
    public static byte[][] Keys(int count) =>
        [.. Enumerable.Range(0, count).Select(number => Encoding.ASCII.GetBytes($"/bench/{Spread(number):x16}"))];

    private static ulong Spread(int number) => (ulong)number * 0x9E37_79B9_7F4A_7C15;

    private sealed class DeafSink : IApplySink
    {
        public void Completed(int ordinal, ApplyResult result)
        {
            // Discard the result: in a benchmark, no client is waiting for it.
        }
    }
}

using Quorate.Compare;

namespace Quorate.Load.Tests;

/// <summary>Tests how bench/compare parses resource usage, such as allocated bytes and system calls.</summary>
public sealed class UsageTests
{
    [Theory]
    [InlineData("# TYPE dotnet_gc_allocated_bytes_total counter\ndotnet_gc_allocated_bytes_total 4096\n", 4096.0)]
    [InlineData("go_memstats_alloc_bytes 7\ngo_memstats_alloc_bytes_total 1.25e+09\n", 1.25e9)]
    [InlineData("go_memstats_alloc_bytes 7\n", null)]
    public void Allocated_bytes_are_parsed_from_dotnet_or_Go_metrics(string metrics, double? expected) =>
        Assert.Equal(expected, Usage.ParseAllocatedBytes(metrics));

    [Theory]
    [InlineData("a warning\n5120,,raw_syscalls:sys_enter,901234,100.00,,\n", 5120L)]
    [InlineData("<not counted>,,raw_syscalls:sys_enter,0,100.00,,\n", null)]
    [InlineData("event syntax error: 'raw_syscalls:sys_enter'\n", null)]
    public void System_call_count_is_parsed_from_perf_output_or_is_null_if_missing(string output, long? expected) =>
        Assert.Equal(expected, SyscallCounter.Parse(output));

    [Fact]
    public void Missing_counter_is_shown_as_not_available()
    {
        var before = new Usage(10, AllocatedBytes: Usage.Total([1, null]), DiskBytes: Usage.Total([1, 2]), 1, 1);

        var used = new Usage(30, AllocatedBytes: 50, DiskBytes: 3, 1, 1).Since(before);

        Assert.Equal("n/a", Usage.Format(used.AllocatedBytes, "N0"));
        Assert.Equal("0", Usage.Format(used.DiskBytes, "N0"));
        Assert.Equal("n/a", Usage.Format(used.CpuMicroseconds / 0, "N0"));
    }
}

using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Quorate.Extensions.Tests.Integrations;

public sealed class DataProtectionTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly string _prefix = Guid.NewGuid().ToString("N");

    [Fact]
    public async Task Instances_that_start_together_create_one_key_and_read_each_others_payloads()
    {
        var protectors = Enumerable.Range(0, 4).Select(_ => NewInstance(_prefix).GetDataProtector("test")).ToList();
        using var together = new Barrier(protectors.Count);
        var payloads = new string[protectors.Count];

        await Task.WhenAll(protectors.Select((protector, index) => BlockedContext.RunAsync(() =>
        {
            together.SignalAndWait();
            payloads[index] = protector.Protect("secret");
        })));

        Assert.Equal(1, await node.CountAsync(_prefix));
        Assert.All(protectors, protector => Assert.All(
            payloads, payload => Assert.Equal("secret", protector.Unprotect(payload))));
    }

    [Fact]
    public void The_key_manager_revokes_and_deletes_keys()
    {
        var keys = (XmlKeyManager)NewInstance(_prefix).GetRequiredService<IKeyManager>();
        var old = keys.CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        var kept = keys.CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(2));

        keys.RevokeKey(old.KeyId);
        Assert.True(keys.DeleteKeys(key => key.IsRevoked));

        var remaining = NewInstance(_prefix).GetRequiredService<IKeyManager>().GetAllKeys();
        Assert.Equal(kept.KeyId, Assert.Single(remaining).KeyId);
    }

    [Fact]
    public void Storing_an_xml_element_under_an_existing_name_does_not_overwrite_the_earlier_element()
    {
        var repository = NewRepository(_prefix);
        NewRepository(_prefix + "2").StoreElement(new XElement("other"), "name");
        NewRepository(_prefix + "/nested").StoreElement(new XElement("other"), "name");

        repository.StoreElement(new XElement("a"), "x/y");
        repository.StoreElement(new XElement("a"), "x/y");
        repository.StoreElement(new XElement("b"), "x/y");
        repository.StoreElement(new XElement("c"), null!);

        Assert.Equal(["a", "b", "c"], Names(repository));
    }

    [Fact]
    public void DeleteElements_follows_DeletionOrder_and_stops_at_an_element_that_was_changed_concurrently()
    {
        var repository = NewRepository(_prefix);
        Array.ForEach(["a", "b", "c"], name => repository.StoreElement(new XElement(name), name));

        var isComplete = repository.DeleteElements(elements =>
        {
            foreach (var (index, element) in elements.Index())
            {
                element.DeletionOrder = -index;
            }

            node.Client.Kv.PutAsync(_prefix + "/b", "<changed/>").Wait();
        });

        Assert.False(isComplete);
        Assert.Equal(["a", "changed"], Names(repository));
    }

    [Fact]
    public async Task Byte_order_mark_is_accepted_and_malformed_xml_throws_an_error_that_names_its_key()
    {
        var repository = NewRepository(_prefix);

        await node.Client.Kv.PutAsync(_prefix + "/file", "\uFEFF<?xml version=\"1.0\"?>\r\n<key/>\r\n");
        Assert.Equal(["key"], Names(repository));

        await node.Client.Kv.PutAsync(_prefix + "/damaged", "<key");
        Assert.Contains("/damaged", Assert.Throws<InvalidOperationException>(repository.GetAllElements).Message);
    }

    private static IEnumerable<string> Names(IXmlRepository repository) =>
        repository.GetAllElements().Select(element => element.Name.LocalName);

    private ServiceProvider NewInstance(string prefix) => new ServiceCollection()
        .AddSingleton<Quorate.Client.IQuorateClient>(node.Client)
        .AddDataProtection().PersistKeysToQuorate(prefix).Services.BuildServiceProvider();

    private IDeletableXmlRepository NewRepository(string prefix) =>
        (IDeletableXmlRepository)NewInstance(prefix).GetRequiredService<IOptions<KeyManagementOptions>>()
            .Value.XmlRepository!;
}

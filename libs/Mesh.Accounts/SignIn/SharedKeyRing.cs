using System.Xml.Linq;
using Mesh.Store;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Mesh.Accounts.SignIn;

/// <summary>
/// Data Protection's keys, in the database, so that any router can finish a sign-in that another has begun.
/// Data Protection reads its repository synchronously. So each sign-in gets the keys as they were just read, and no thread waits for the store.
/// </summary>
public sealed class SharedKeyRing(IEnumerable<string> stored) : IXmlRepository
{
    private const string Name = "data-protection-keys";

    private readonly List<string> _keys = [.. stored];

    /// <returns>Services with an <see cref="IDataProtectionProvider"/>, whose current key is in the store.</returns>
    public static async Task<ServiceProvider> OpenAsync(IStateStore store, TimeProvider time, CancellationToken cancellationToken)
    {
        ServiceProvider? services = null;
        await store.UpdateAsync<Stored>(Name, found =>
        {
            var ring = new SharedKeyRing(found?.Keys ?? []);
            services?.Dispose();
            services = new ServiceCollection().AddDataProtection().SetApplicationName("mesh")
                .AddKeyManagementOptions(options => options.XmlRepository = ring).Services.BuildServiceProvider();
            // The first use adds a key, if none is current.
            services.GetDataProtector(Name).Protect([]);
            return ring._keys.Count == found?.Keys.Length ? null : new([.. ring._keys]);
        }, time, cancellationToken);
        return services!;
    }

    public IReadOnlyCollection<XElement> GetAllElements() => _keys.ConvertAll(XElement.Parse);

    public void StoreElement(XElement element, string friendlyName) => _keys.Add(element.ToString(SaveOptions.DisableFormatting));

    private sealed record Stored(string[] Keys);
}

//! The verdict of rustls-webpki on certificate chains, with the options that ztunnel sets in its
//! src/tls/revocation.rs.
//!
//! Standard input has these parts, separated by NUL: the Unix time, the roots, the CRLs, and each
//! chain.  The output has one line for each chain, which is empty or the reason to refuse it.

use std::error::Error;
use std::io;
use std::time::Duration;

use rustls_pki_types::pem::{self, PemObject};
use rustls_pki_types::{CertificateDer, CertificateRevocationListDer, TrustAnchor, UnixTime};
use webpki::{
    CertRevocationList, EndEntityCert, ExpirationPolicy, KeyUsage, OwnedCertRevocationList,
    RevocationCheckDepth, RevocationOptionsBuilder, UnknownStatusPolicy,
};

fn blocks<T: PemObject>(text: &str) -> Result<Vec<T>, pem::Error> {
    T::pem_slice_iter(text.as_bytes()).collect()
}

/// A ztunnel that starts with one CRL that it cannot parse uses none.
fn usable_crls(ders: &[CertificateRevocationListDer]) -> Vec<CertRevocationList<'static>> {
    ders.iter()
        .map(|der| OwnedCertRevocationList::from_der(der).map(Into::into))
        .collect::<Result<_, _>>()
        .unwrap_or_default()
}

fn verify(
    chain: &[CertificateDer],
    roots: &[TrustAnchor],
    crls: &[&CertRevocationList],
    now: UnixTime,
) -> Result<(), webpki::Error> {
    let (leaf, above) = chain.split_first().ok_or(webpki::Error::BadDer)?;
    let revocation = RevocationOptionsBuilder::new(crls).ok().map(|options| {
        options
            .with_depth(RevocationCheckDepth::Chain)
            .with_status_policy(UnknownStatusPolicy::Allow)
            .with_expiration_policy(ExpirationPolicy::Ignore)
            .build()
    });
    EndEntityCert::try_from(leaf)?.verify_for_usage(
        webpki::ALL_VERIFICATION_ALGS,
        roots,
        above,
        now,
        KeyUsage::server_auth(),
        revocation,
        None,
    )?;
    Ok(())
}

fn main() -> Result<(), Box<dyn Error>> {
    let input = io::read_to_string(io::stdin())?;
    let parts: Vec<&str> = input.split('\0').collect();
    let [time, roots, crls, chains @ ..] = parts.as_slice() else {
        return Err("the input needs a time, roots and CRLs, separated by NUL".into());
    };
    let now = UnixTime::since_unix_epoch(Duration::from_secs(time.parse()?));
    let roots = blocks(roots)?;
    let roots: Vec<_> = roots
        .iter()
        .filter_map(|der| webpki::anchor_from_trusted_cert(der).ok())
        .collect();
    let crls = usable_crls(&blocks(crls)?);
    let crls: Vec<_> = crls.iter().collect();
    for chain in chains {
        match verify(&blocks(chain)?, &roots, &crls, now) {
            Ok(()) => println!(),
            Err(webpki::Error::CertRevoked) => println!("certificate revoked"),
            Err(why) => println!("{why:?}"),
        }
    }
    Ok(())
}

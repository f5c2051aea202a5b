/* crl_upload.h -- quorate crl upload. */
#ifndef QUORATE_CLI_CMD_CRL_UPLOAD_H
#define QUORATE_CLI_CMD_CRL_UPLOAD_H

#include "cli/cli.h"

cli_run crl_upload_run;

#endif
